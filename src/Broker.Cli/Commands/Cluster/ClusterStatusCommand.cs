using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model;

namespace Broker.Cli.Commands.Cluster;

/// <summary><c>broker cluster status</c></summary>
internal sealed class ClusterStatusCommand()
    : WatchableCommand(
        "status",
        "Show brokers, the metadata leader, and leaderless and under-replicated partitions",
        "until interrupted")
{
    protected override async Task<bool> ShowAsync(
        BrokerClient client, ParseResult parsed, OutputFormat format, CancellationToken token)
    {
        ClusterDescription cluster = await client.Admin.DescribeClusterAsync(token);
        IReadOnlySet<BrokerId> draining = await client.Draining.FindAsync(cluster.Brokers, token);
        IReadOnlyList<TopicDescription> topics = await client.Admin.ListTopicsAsync(token);
        PartitionDescription[] partitions = [.. topics.SelectMany(topic => topic.Partitions)];
        int leaderless = partitions.Count(partition => partition.Leader == BrokerId.None);
        int underReplicated = partitions.Count(partition => partition.InSync.Count < partition.Replicas.Count);
        JsonObject json = new()
        {
            ["clusterId"] = cluster.ClusterId,
            ["metadataLeader"] = cluster.MetadataLeader.Value,
            ["brokers"] = cluster.Brokers.Select(
                broker => ForMachines(broker, partitions, draining.Contains(broker.Id))).ToJson(),
            ["topics"] = topics.Count,
            ["partitions"] = partitions.Length,
            ["leaderless"] = leaderless,
            ["underReplicated"] = underReplicated,
        };
        format.Print(new(
            json,
            $"cluster {cluster.ClusterId}",
            new TextTable(
                ["BROKER", "ADDRESS", "RACK", "LEADERS", "REPLICAS", ""],
                cluster.Brokers.Select(broker => Row(
                    broker, partitions, State(broker.Id, cluster.MetadataLeader, draining.Contains(broker.Id))))),
            $"{CountText.Of(topics.Count, "topic")}, {CountText.Of(partitions.Length, "partition")}: "
                + $"{leaderless} without a leader, {underReplicated} under-replicated",
            cluster.MetadataLeader == BrokerId.None
                ? "The metadata quorum has no known leader. Run 'broker cluster health' for the cause."
                : null));
        return false;
    }

    private static JsonObject ForMachines(
        BrokerDescription broker, PartitionDescription[] partitions, bool isDraining) => new()
        {
            ["id"] = broker.Id.Value,
            ["address"] = broker.Address.ToString(),
            ["rack"] = broker.Rack,
            ["leads"] = Leads(broker, partitions),
            ["replicas"] = Replicas(broker, partitions),
            ["draining"] = isDraining,
        };

    private static string[] Row(BrokerDescription broker, PartitionDescription[] partitions, string state) =>
    [
        broker.Id.ToString(),
        broker.Address.ToString(),
        broker.Rack ?? "-",
        Leads(broker, partitions).ToString(CultureInfo.InvariantCulture),
        Replicas(broker, partitions).ToString(CultureInfo.InvariantCulture),
        state,
    ];

    private static string State(BrokerId broker, BrokerId metadataLeader, bool isDraining) => string.Join(
        ", ",
        new[] { broker == metadataLeader ? "metadata leader" : "", isDraining ? "is being drained" : "" }
            .Where(each => each.Length > 0));

    private static int Leads(BrokerDescription broker, PartitionDescription[] partitions) =>
        partitions.Count(partition => partition.Leader == broker.Id);

    private static int Replicas(BrokerDescription broker, PartitionDescription[] partitions) =>
        partitions.Count(partition => partition.Replicas.Contains(broker.Id));
}
