using System.CommandLine;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Health;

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
        Description = "A network condition that is reported, but does not affect the exit code; may be repeated",
    };

    public ClusterHealthCommand()
        : base(
            "health",
            "Report brokers and links that are down, leaderless and under-replicated partitions, and replicas that are "
            + "quarantined or block retention",
            "until the cluster is healthy or needs an operator")
    {
        Options.Add(_links);
        Options.Add(_all);
        _ignore.AcceptOnlyFromAmong("link_down", "broker_isolated", "peer_port_open");
        Options.Add(_ignore);
    }

    protected override async Task<bool> ShowAsync(
        BrokerClient client, ParseResult parsed, OutputFormat format, CancellationToken token)
    {
        ClusterHealth health = new(await ClusterHealthCheck.RunAsync(client, token), parsed.GetValue(_ignore) ?? []);
        format.Print(health.ToResult(parsed.GetValue(_links), parsed.GetValue(_all)));
        ExitCode = health.ExitCode;
        return health.IsSettled;
    }
}
