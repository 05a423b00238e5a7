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

    public ClusterHealthCommand()
        : base(
            "health",
            "Report brokers and links that are down, leaderless and under-replicated partitions, and replicas that are "
            + "quarantined or block retention",
            "until the cluster is healthy or needs an operator") => Options.Add(_links);

    protected override async Task<bool> ShowAsync(
        BrokerClient client, ParseResult parsed, OutputFormat format, CancellationToken token)
    {
        var health = new ClusterHealth(await ClusterHealthCheck.RunAsync(client, token));
        health.Print(format, parsed.GetValue(_links));
        ExitCode = health.ExitCode;
        return health.IsSettled;
    }
}
