using System.CommandLine;
using System.Globalization;
using Broker.Cli.Commands.Backups;
using Broker.Cli.Commands.Serving;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Tiering.Sites;
using Broker.Tiering.Stores;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Cli.Commands.Sites;

/// <summary>A command that reaches the sites through their store, with the configuration of any broker.</summary>
internal abstract class SiteCommand : Command
{
    private readonly ConfigOptions _config = new();

    protected SiteCommand(string name, string description)
        : base(name, description)
    {
        _config.AddTo(this);
        SetAction(async (parsed, token) =>
        {
            BrokerOptions options = _config.Load(parsed, out _);
            using IObjectStore store = BucketCommand.Open(options, null);
            var sites = new SiteOperations(store, TimeProvider.System, new Random())
            {
                Progress = record => Console.Error.WriteLine(Describe(record)),
                Waiting = problem => Console.Error.WriteLine($"waiting for {problem}"),
                Probe = KafkaProbe.RunAsync,
                Confirm = Console.IsInputRedirected || Console.IsErrorRedirected ? null : AskAsync,
            };
            return await RunAsync(parsed, new Context(options, store, sites), token);
        });
    }

    public static Command Group() => new("site", "Show the sites, switch or fail over, and rescue lost records")
    {
        new SiteStatusCommand(),
        new SwitchSiteCommand(),
        new CancelSwitchCommand(),
        new FailoverCommand(),
        new RescueCommand(),
        new RejoinCommand(),
    };

    protected static string Describe(SiteRecord record) => record.Phase switch
    {
        SitePhase.Requested => $"site '{record.Site}' is checking whether it can switch to '{record.Target}'",
        SitePhase.Closing => $"site '{record.Site}' refuses clients, and writes its last backup point",
        SitePhase.Promoting when record.CanBeUndone =>
            $"site '{record.Site}' is being promoted; until it serves, 'broker site cancel' returns to "
            + $"'{record.Takeover!.FromSite}'",
        SitePhase.Promoting => $"site '{record.Site}' is being promoted, and '{record.Takeover?.FromSite}' is retired",
        _ => $"site '{record.Site}' is active",
    };

    protected static string Text(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    protected abstract Task<int> RunAsync(ParseResult parsed, Context context, CancellationToken token);

    // The command's timeout counts as no, because nothing has begun that could continue.
    private static async Task<bool> AskAsync(string question, CancellationToken token)
    {
        Console.Error.Write($"{char.ToUpperInvariant(question[0])}{question[1..]} [y/N] ");
        Task<string?> reply = Task.Run(Console.ReadLine, token);
        await ((Task)reply.WaitAsync(token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return reply.IsCompletedSuccessfully && (await reply)?.Trim().ToUpperInvariant() is "Y" or "YES";
    }

    protected sealed record Context(BrokerOptions Options, IObjectStore Store, SiteOperations Sites)
    {
        /// <summary>This host's.</summary>
        public SiteDirectory Directory =>
            new(Options, BrokerEnvironment.Real(TimeProvider.System, new Random(), NullLoggerFactory.Instance));
    }
}
