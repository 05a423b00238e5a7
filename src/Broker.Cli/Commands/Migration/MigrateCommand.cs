using System.CommandLine;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Workflows.Migration;

namespace Broker.Cli.Commands.Migration;

/// <summary>A command of <c>broker migrate</c>. The usual connection options name the target.</summary>
internal abstract class MigrateCommand : ResultCommand
{
    public const int FoundProblems = 3;

    private readonly Option<string?> _from =
        new("--from") { Description = "The source's bootstrap servers, host:port,…" };
    private readonly Option<string?> _fromProfile = new("--from-profile")
    {
        Description = "Like --profile, for the source; a password can be in BROKER_FROM_PASSWORD",
    };

    private readonly Option<string?> _registry = RegistryConnection.Option();
    private readonly Option<string?> _fromRegistry = new("--from-schema-registry")
    {
        Description = "The source's schema registry, URL,…; default: that of --from-profile, or the source's own",
    };

    private readonly Option<string[]> _prefixes = PrefixOption();
    private readonly Option<string[]> _excluded = ExcludeOption();

    protected MigrateCommand(string name, string description)
        : base(name, description) =>
        Options.AddAll(_from, _fromProfile, _registry, _fromRegistry, _prefixes, _excluded);

    protected ConnectionProfile? SourceProfile { get; private set; }

    protected ClientOptions SourceConnection { get; private set; } = null!;

    public static Command Group() => new("migrate", "Move from Kafka or another cluster, or from RabbitMQ")
    {
        new PlanMigrationCommand(),
        new CopyCommand(),
        new CutoverCommand(),
        new CancelCopyCommand(),
        new VerifyMigrationCommand(),
        new MigrateOffsetsCommand(),
        new MigrateMessagesCommand(),
    };

    public static Option<string[]> PrefixOption() => new("--prefix")
    {
        Description = "Only topics whose names start with this; may be repeated",
        Arity = ArgumentArity.OneOrMore,
    };

    public static Option<string[]> ExcludeOption() => new("--exclude")
    {
        Description = "Leave out these topics; * matches any text; may be repeated",
        Arity = ArgumentArity.OneOrMore,
    };

    protected static Task Warn(Preflight check, Findings findings)
    {
        foreach (string line in findings.Problems.Concat(findings.Notes))
            check.Warn(line);
        return Task.CompletedTask;
    }

    /// <summary>Validate all options, and then call <see cref="ClusterPair.CheckAsync"/>.</summary>
    protected abstract Task<Result?> ExecuteAsync(ClusterPair clusters, ParseResult parsed);

    protected sealed override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        TopicSelection selection = new(parsed.GetValue(_prefixes) ?? [], parsed.GetValue(_excluded) ?? []);

        // The target's password must never be sent to the source.
        SourceProfile = parsed.GetValue(_fromProfile) is { } name ? ConnectionProfile.Open(name) : null;
        SourceProfile?.PasswordVariable = "BROKER_FROM_PASSWORD";
        string servers = parsed.GetValue(_from) ?? SourceProfile?.BootstrapServers
            ?? throw new UsageException("name the source with --from SERVERS, or bootstrap.servers in --from-profile");
        SourceConnection =
            SourceProfile?.Connect(servers) ?? ConnectionProfile.ConnectWithout(servers, "--from-profile");

        await using BrokerClient source = BrokerClient.Create(SourceConnection);
        using RegistryConnection targetRegistry = RegistryOf(client, parsed.GetValue(_registry));
        using RegistryConnection sourceRegistry =
            new(parsed.GetValue(_fromRegistry), SourceProfile, SourceConnection, source) { IgnoresVariable = true };
        ClusterPair clusters = new(new(source, null, token), new(client, null, token), selection)
        {
            SourceRegistry = sourceRegistry,
            TargetRegistry = targetRegistry,
            Caller = Connection.Sasl?.Username is { } user ? $"User:{user}" : null,
            Progress = line => Console.Error.WriteLine(line),
        };
        return await ExecuteAsync(clusters, parsed);
    }
}
