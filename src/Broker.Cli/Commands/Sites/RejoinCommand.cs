using System.CommandLine;
using Broker.Cli.Commands.Backups;
using Broker.Server;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Cli.Commands.Sites;

/// <summary><c>broker site rejoin</c></summary>
internal sealed class RejoinCommand : SiteCommand
{
    private readonly Option<bool> _yes = new("--yes") { Description = "Delete the data. Without it, only check" };

    public RejoinCommand()
        : base("rejoin", "Delete a retired broker's data, so that it becomes a standby; run it on each of its hosts") =>
        Options.Add(_yes);

    protected override async Task<int> RunAsync(ParseResult parsed, Context context, CancellationToken token)
    {
        var environment = BrokerEnvironment.Real(TimeProvider.System, new Random(), NullLoggerFactory.Instance);
        (string root, bool erases) = (Path.GetFullPath(context.Options.DataDirectory), parsed.GetValue(_yes));
        if (!await context.Sites.RejoinAsync(context.Options, environment, erases, token))
        {
            Console.WriteLine($"Nothing to do: {root} holds no cluster that has retired for good.");
        }
        else if (erases)
        {
            await OfflineAudit.RecordAsync(new(context.Store), "RejoinSite", $"broker={context.Options.Id}", token);
            Console.WriteLine($"Deleted the retired cluster's data in {root}. The broker continues as a standby.");
        }
        else
        {
            Console.WriteLine(
                $"{root} holds a retired cluster, with the only copy of any records that a failover lost. Export them "
                + "with 'broker site rescue'. To delete the data, repeat this command with --yes.");
        }

        return 0;
    }
}
