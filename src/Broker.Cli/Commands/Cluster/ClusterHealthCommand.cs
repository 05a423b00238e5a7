using System.CommandLine;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Health;

namespace Broker.Cli.Commands.Cluster;

/// <summary><c>broker cluster health</c>: its exit code is for scripts, see <see cref="ClusterHealth"/>.</summary>
internal sealed class ClusterHealthCommand()
    : WatchableCommand(
        "health",
        "Report brokers that are down, leaderless and under-replicated partitions, and replicas that are quarantined "
        + "or block retention",
        "until the cluster is healthy or needs an operator")
{
    protected override async Task<bool> ShowAsync(
        BrokerClient client, ParseResult parsed, OutputFormat format, CancellationToken token)
    {
        var health = new ClusterHealth(await ClusterHealthCheck.RunAsync(client, token));
        health.Print(format);
        ExitCode = health.ExitCode;
        return health.IsSettled;
    }
}
