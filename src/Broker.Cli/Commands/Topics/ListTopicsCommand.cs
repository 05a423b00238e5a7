using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol.Messages;

namespace Broker.Cli.Commands.Topics;

/// <summary><c>broker topic list</c></summary>
internal sealed class ListTopicsCommand()
    : ResultCommand("list", "List all topics, with the size of one replica on disk")
{
    // The topics must still be listed while a broker hangs.
    private static readonly TimeSpan SizeTimeout = TimeSpan.FromSeconds(3);

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        IReadOnlyList<TopicDescription> topics = await client.Admin.ListTopicsAsync(token);
        ILookup<TopicPartition, long> replicas =
            (topics.Count == 0 ? [] : await MeasureAsync(client, token)).ToLookup(each => each.Key, each => each.Value);
        long?[] sizes = [.. topics.Select(topic => SizeOf(topic, replicas))];
        return new(
            topics.Zip(sizes, ForMachines).ToJson(),
            new TextTable(["TOPIC", "PARTITIONS", "REPLICATION", "ID", "SIZE"], topics.Zip(sizes, Row)));
    }

    /// <summary>Counts the largest replica of each partition. Null unless every partition was measured.</summary>
    private static long? SizeOf(TopicDescription topic, ILookup<TopicPartition, long> replicas) => topic.Partitions
        .Select(each => replicas[new(topic.Name, each.Index)].Max(bytes => (long?)bytes))
        .Aggregate((long?)0, (sum, bytes) => sum + bytes);

    private static async Task<IEnumerable<KeyValuePair<TopicPartition, long>>> MeasureAsync(
        BrokerClient client, CancellationToken token)
    {
        // Asking first keeps a denial by every broker out of the audit log. The field is negative if it is unknown.
        DescribeClusterResponse cluster = await client.AdminClient.AskAnyAsync(
            new DescribeClusterRequest { IncludeClusterAuthorizedOperations = true }, token);
        if (cluster.ClusterAuthorizedOperations is >= 0 and var allowed
            && (allowed & (1 << (int)AclOperation.Describe)) == 0)
        {
            await Console.Error.WriteLineAsync(PartitionLog.SizesDenied);
            return [];
        }

        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(token);
        timeout.CancelAfter(SizeTimeout);
        var disks = await Task.WhenAll(
            cluster.Brokers.Select(each => QueryAsync(new(each.BrokerId, new(each.Host, each.Port), each.Rack))));
        return disks.SelectMany(each => each);

        async Task<IEnumerable<KeyValuePair<TopicPartition, long>>> QueryAsync(BrokerDescription broker)
        {
            try
            {
                return (await client.Disks.DescribeAsync(broker, timeout.Token)).Replicas;
            }
            catch (Exception e) when (e is RequestException or UnreachableException or OperationCanceledException
                && !token.IsCancellationRequested)
            {
                string cause = e is OperationCanceledException ? "timed out" : e.Message;
                await Console.Error.WriteLineAsync($"broker: the sizes on broker {broker.Id} are missing: {cause}");
                return [];
            }
        }
    }

    private static JsonObject ForMachines(TopicDescription topic, long? bytes) => new()
    {
        ["name"] = topic.Name,
        ["id"] = topic.Id.ToString(),
        ["partitions"] = topic.Partitions.Count,
        ["sizeBytes"] = bytes,
    };

    private static string[] Row(TopicDescription topic, long? bytes) =>
    [
        topic.Name,
        topic.Partitions.Count.ToString(CultureInfo.InvariantCulture),
        topic.Partitions.Max(partition => partition.Replicas.Count).ToString(CultureInfo.InvariantCulture),
        topic.Id.ToString(),
        bytes is { } known ? ByteText.Of(known) : "-",
    ];
}
