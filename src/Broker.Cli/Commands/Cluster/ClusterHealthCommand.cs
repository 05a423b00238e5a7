using System.CommandLine;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Health;
using Broker.HttpApi.Runbooks;

namespace Broker.Cli.Commands.Cluster;

/// <summary><c>broker cluster health</c>: its exit code is for scripts, see <see cref="ClusterHealth"/>.</summary>
internal sealed class ClusterHealthCommand : WatchableCommand
{
    private readonly Option<bool> _links = new("--links")
    {
        Description = "Also list every link between brokers, with its direction and round trip",
    };

    private readonly Option<bool> _all = new("--all")
    {
        Description = $"List every affected partition; by default, more than {PartitionSummary.MaxRows} are summarized",
    };

    private readonly Option<string[]> _ignore = new("--ignore")
    {
        Description = "A condition that is reported, but does not affect the exit code; may be repeated",
    };

    public ClusterHealthCommand()
        : base(
            "health",
            "Report failures, such as a broker that is down, and warnings of a loss, an exposure or a stall",
            "until no failure is left that can end by itself; the only warning that then counts is a missing voter")
    {
        Options.Add(_links);
        Options.Add(_all);
        Options.Add(_ignore);
    }

    protected override async Task<bool> ShowAsync(
        BrokerClient client, ParseResult parsed, OutputFormat format, CancellationToken token)
    {
        string[] ignored = parsed.GetValue(_ignore) ?? [];
        if (Array.Find(ignored, name => !Runbook.Conditions.ContainsKey(name)) is { } unknown)
            throw new UsageException($"--ignore {unknown}: no such condition; 'broker runbook' lists them");
        ClusterHealth health = new(await ClusterHealthCheck.RunAsync(client, token), ignored);
        format.Print(health.ToResult(parsed.GetValue(_links), parsed.GetValue(_all)));
        ExitCode = IsWatched(parsed) ? health.WatchExitCode : health.ExitCode;
        return health.IsSettled;
    }
}
