using System.CommandLine;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Security;
using Broker.Protocol;
using Broker.Protocol.Admin.Protecting;
using Microsoft.Extensions.Logging;

namespace Broker.Cli.Commands;

/// <summary>A command that speaks to a cluster: it has the address to ask first, and gets a client.</summary>
internal abstract class ClientCommand : Command
{
    public const string DefaultBootstrap = "127.0.0.1:9092,127.0.0.1:9093,127.0.0.1:9094";
    private const string BootstrapVariable = "BROKER_BOOTSTRAP";

    private readonly Option<string> _bootstrap = new("--bootstrap-server", "-b")
    {
        Description = $"Bootstrap servers, host:port,… (or set {BootstrapVariable})",
        DefaultValueFactory = _ => Environment.GetEnvironmentVariable(BootstrapVariable) ?? DefaultBootstrap,
    };

    private readonly Option<string> _profile = new("--profile", "--command-config")
    {
        Description = "A Kafka client properties file with TLS and SASL settings, or the NAME of "
            + "~/.config/broker/NAME.properties (or set BROKER_PROFILE)",
    };

    private ConnectionProfile? _openProfile;
    private ClientOptions? _connection;
    private Watching? _watching;
    private (BrokerClient Client, ParseResult Parsed, CancellationToken Token) _run;

    protected ClientCommand(string name, string description)
        : base(name, description)
    {
        Options.Add(_bootstrap);
        Options.Add(_profile);
        SetAction(ConnectAndRunAsync);
    }

    /// <summary>0, unless what was found is to be told to scripts.</summary>
    protected int ExitCode { get; set; }

    /// <summary>
    /// Set it once configs, policies or protections are changed. The command then ends with the
    /// <see cref="ConfirmationWarning"/>, even if a later step fails.
    /// </summary>
    protected bool HasChangedRules { get; set; }

    /// <summary>Gets the log of the client, if the command prints any of it.</summary>
    protected ILoggerFactory? Loggers { get; init; }

    /// <summary>The options of the client that <see cref="RunAsync"/> got.</summary>
    protected ClientOptions Connection => _connection!;

    /// <summary>The file that <see cref="Connection"/> was read from, if any.</summary>
    protected ConnectionProfile? Profile => _openProfile;

    /// <summary>The client connects on first use: validate all options before calling it.</summary>
    protected abstract Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token);

    /// <summary>The profile to use if neither the command line nor the environment has one.</summary>
    protected virtual string? DefaultProfile(ParseResult parsed) => null;

    /// <summary>
    /// Call it before the first change, and return if it is true: the command was a dry run, which is now printed.
    /// </summary>
    /// <exception cref="UsageException">The change discards data that the user has not accepted.</exception>
    protected async Task<bool> StopsAtAsync(Intent intent)
    {
        (BrokerClient client, ParseResult parsed, CancellationToken token) = _run;
        if (!parsed.IsDryRun() && intent.NameOfLoss is null)
            return false;

        ChangeReview review = intent.Change is { } change
            ? await ChangeReviews.ReviewAsync(client, change with { SkipsUsage = !parsed.IsDryRun() }, token)
            : new([], []);
        if (review is { Refusal: null, NeedsForce: { } contents })
            review = review with { Refusal = CommonOptions.SuggestForce(contents) };
        LossConsent consent = LossConsent.Of(parsed);
        NamedLoss[] refused =
        [
            .. from loss in review.Refusal is null ? review.Discards : []
               let name = intent.NameOfLoss?.Invoke(loss)
               where name is not null && !consent.Accepts(name)
               select new NamedLoss(name, loss.Description),
        ];

        // A mistake is reported before a loss, which would be no reason to accept.
        Preflight check = new(client, token);
        if (review.Refusal is null && (parsed.IsDryRun() || refused is not []))
            await intent.Validate(check);
        if (parsed.IsDryRun())
            ExitCode = DryRun.Print(parsed, intent.Action, check.AddTo(review));
        consent.Require(refused);
        return parsed.IsDryRun();
    }

    /// <inheritdoc cref="StopsAtAsync(Intent)"/>
    protected Task<bool> StopsAtAsync(string action, Func<Preflight, Task> validate) =>
        StopsAtAsync(new(action, validate));

    /// <summary>Adds <c>--watch</c> with this description, and <c>--fail-fast</c>.</summary>
    protected Watching AddWatch(string description)
    {
        _watching = new Watching(description);
        _watching.AddTo(this);
        return _watching;
    }

    protected ClientOptions ConnectionOf(ParseResult parsed)
    {
        string bootstrap = parsed.GetRequiredValue(_bootstrap);
        string? name = parsed.GetValue(_profile) ?? Environment.GetEnvironmentVariable("BROKER_PROFILE")
            ?? DefaultProfile(parsed);
        if (string.IsNullOrEmpty(name))
            return ConnectionProfile.ConnectWithout(bootstrap, "--command-config");

        ConnectionProfile profile = _openProfile = ConnectionProfile.Open(name);
        bool isExplicit = parsed.GetResult(_bootstrap) is { Implicit: false };
        return profile.Connect(isExplicit ? bootstrap : profile.BootstrapServers ?? bootstrap);
    }

    /// <param name="urls">The value of <see cref="RegistryConnection.Option"/>.</param>
    protected RegistryConnection RegistryOf(BrokerClient client, string? urls) =>
        new(urls, _openProfile, _connection!, client);

    /// <summary>Whether the command line itself has bootstrap servers or a profile.</summary>
    protected bool NamesCluster(ParseResult parsed) =>
        parsed.GetResult(_bootstrap) is { Implicit: false } || parsed.GetValue(_profile) is not null;

    protected virtual async Task<int> ConnectAndRunAsync(ParseResult parsed, CancellationToken token)
    {
        ClientOptions options = _connection = ConnectionOf(parsed) with
        {
            WaitThroughOutage = _watching?.FailsFast(parsed) != true,
            LoggerFactory = Loggers,
            OnWait = new WaitNotices(Console.Error, TimeProvider.System).Report,
        };
        await using BrokerClient client = BrokerClient.Create(options);
        _run = (client, parsed, token);
        try
        {
            await RunAsync(client, parsed, token);
            return ExitCode;
        }
        catch (UnreachableException e) when (options.BootstrapServers.Any(address => address == e.Address))
        {
            throw new UnreachableException(
                $"{e.Message.TrimEnd('.')}. Check that the brokers are running, and name them with -b HOST:PORT; "
                + "`broker dev` starts a local cluster."
                + (_openProfile is null ? " For a secured cluster, add --profile NAME." : ""),
                e);
        }
        catch (RequestException e) when (e.Code == ErrorCode.SaslAuthenticationFailed && _openProfile is { } profile
            && options.Sasl is { Mechanism: not SaslMechanism.OAuthBearer })
        {
            throw new IOException(
                $"{e.Message.TrimEnd('.')}. If the password was changed, update {profile.PasswordSource}.", e);
        }
        finally
        {
            if (HasChangedRules)
                await ConfirmationWarning.PrintAsync(client, token);
        }
    }
}
