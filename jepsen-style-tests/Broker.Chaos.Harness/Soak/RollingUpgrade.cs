using Broker.Chaos.Clusters;
using Broker.Chaos.Histories;
using Broker.Chaos.Programs;
using Broker.Client;
using Broker.Client.Features;

namespace Broker.Chaos.Harness.Soak;

/// <summary>Replaces the brokers' executable as the manual describes it. The history shows that as a fault.</summary>
/// <param name="folder">Receives the client profile of the command line.</param>
internal sealed class RollingUpgrade(NodeCluster cluster, IRecorder recorder, string folder)
{
    private const string Name = "upgrade";

    /// <summary>The load runs for this long on the old release, and on each mix of versions.</summary>
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(5);

    /// <exception cref="ClusterException">The cluster did not recover, or did not reach the newest level.</exception>
    public async Task RunAsync(CancellationToken token)
    {
        int? before = (await FeaturesAsync(token)).Level;
        foreach (Node node in cluster.Nodes)
        {
            await Task.Delay(Step, token);

            // After SIGKILL, the new version recovers the journal of the old one.
            bool kills = node.Id % 2 == 0;
            Record(Functions.Start, $"broker {node.Id} ({(kills ? "SIGKILL" : "controlled shutdown")})");
            await (kills ? node.KillAsync() : node.StopAsync());
            node.Executable = cluster.Executable;
            await node.StartAsync();
            await cluster.WaitReadyAsync(node, token);
            if (await cluster.FindMissingAsync(token) is { } missing)
                throw new ClusterException($"after the upgrade of broker {node.Id}, still missing: {missing}");
            Record(Functions.Stop, "");
        }

        string profile = Path.Combine(folder, "client.properties");
        await File.WriteAllTextAsync(profile, ProgramEnvironment.Profile(cluster.Connection), token);
        Record(Functions.Start, $"finalize from feature level {before}");
        await Tool.RunAsync(
            cluster.Executable[0], [.. cluster.Executable.Skip(1), "cluster", "finalize", "--command-config", profile]);
        await Deadline.UntilAsync("the newest feature level", cluster.HealTimeout, IsFinalizedAsync, token);
        Record(Functions.Stop, "");

        async Task<bool> IsFinalizedAsync() =>
            await FeaturesAsync(token) is { Level: { } level } features
            && features.Brokers.All(broker => broker.Newest == level);
    }

    private async Task<FeatureDescription> FeaturesAsync(CancellationToken token)
    {
        await using BrokerClient client = await BrokerClient.ConnectAsync(cluster.Connection, token);
        return await client.Features.DescribeAsync(token);
    }

    private void Record(string prefix, string text) =>
        recorder.Record(Operation.Nemesis, OperationType.Info, prefix + Name, new Told(text));
}
