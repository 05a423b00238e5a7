using Broker.Client;
using Broker.Client.Administration;
using Broker.Client.Disks;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Cli.Commands.Topics;

/// <summary>A partition's offsets and its size on the leader. Null values are unavailable or not authorized.</summary>
internal readonly record struct PartitionLog(long? Start, long? End, long? Bytes)
{
    public const string SizesDenied = "broker: sizes are omitted, because they need Describe on the cluster.";

    // A topic must still be described while one of its leaders hangs.
    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Null unless the topic is tiered.</summary>
    public TieredOffsets? Tiers { get; init; }

    /// <summary>Returns the logs by partition index.</summary>
    public static async Task<PartitionLog[]> DescribeAsync(
        BrokerClient client, TopicDescription topic, bool isTiered, CancellationToken token)
    {
        var logs = new PartitionLog[topic.Partitions.Count];
        ClusterDescription cluster = await client.Admin.DescribeClusterAsync(token);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(token);
        timeout.CancelAfter(LeaderTimeout);
        bool areSizesDenied = false;
        await Task.WhenAll(cluster.Brokers.Select(broker => QueryAsync(broker, timeout.Token)));
        if (areSizesDenied)
            await Console.Error.WriteLineAsync(SizesDenied);
        return logs;

        async Task QueryAsync(BrokerDescription broker, CancellationToken limit)
        {
            TopicPartition[] led = [.. topic.Partitions.Where(each => each.Leader == broker.Id)
                .Select(each => new TopicPartition(topic.Name, each.Index))];
            if (led.Length == 0)
                return;
            try
            {
                var starts = await client.Partitions.ListOffsetsAsync(led, StartPosition.Earliest, token: limit);
                var ends = await client.Partitions.ListOffsetsAsync(led, StartPosition.Latest, token: limit);
                foreach (TopicPartition each in led)
                    logs[each.Partition] = new PartitionLog(starts[each].Value, ends[each].Value, null);

                if (isTiered)
                {
                    foreach (var (each, tiers) in await client.Partitions.ListTieredOffsetsAsync(led, limit))
                        logs[each.Partition] = logs[each.Partition] with { Tiers = tiers };
                }

                DiskDescription disk = await client.Disks.DescribeAsync(broker, limit);
                foreach (TopicPartition each in led.Where(disk.Replicas.ContainsKey))
                    logs[each.Partition] = logs[each.Partition] with { Bytes = disk.Replicas[each] };
            }
            catch (RequestException e) when (e.Code == ErrorCode.ClusterAuthorizationFailed)
            {
                areSizesDenied = true;
            }
            catch (Exception e) when (e is RequestException or UnreachableException or OperationCanceledException
                && !token.IsCancellationRequested)
            {
                string cause = e is OperationCanceledException ? "timed out" : e.Message;
                await Console.Error.WriteLineAsync($"broker: offsets or sizes missing for leader {broker.Id}: {cause}");
            }
        }
    }
}
