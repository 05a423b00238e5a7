using Broker.Client;
using Broker.Model;

namespace Broker.Testing.Waits;

/// <summary>Reads a topic from its start until a record matches. Each call continues after the last.</summary>
internal sealed class RecordSearch(
    TestCluster cluster, BrokerClient client, string topic, Func<ConsumedRecord, bool> matches)
{
    private readonly Dictionary<TopicPartition, Offset> _read = [];
    private long _count;

    public ConsumedRecord? Found { get; private set; }

    public async Task<string?> FindObstacleAsync(CancellationToken token)
    {
        TopicPartition[] partitions = cluster.PartitionsOf(topic);
        if (partitions.Length == 0)
            return "the topic does not exist";

        Dictionary<TopicPartition, Offset> ends = new(await client.Partitions
            .ListOffsetsAsync(partitions, StartPosition.Latest, Isolation.ReadCommitted, token).ConfigureAwait(false));
        ends = ends.Where(end => end.Value > _read.GetValueOrDefault(end.Key)).ToDictionary();
        if (ends.Count > 0)
            await ReadAsync(ends, token).ConfigureAwait(false);
        return Found is not null ? null
            : _count == 0 ? "the topic has no committed records"
            : $"none of its {_count} record(s) matches";
    }

    private async Task ReadAsync(Dictionary<TopicPartition, Offset> ends, CancellationToken token)
    {
        Consumer consumer = client.CreateConsumer(
            new() { Isolation = Isolation.ReadCommitted, OffsetReset = OffsetResetPolicy.Earliest });
        await using (consumer.ConfigureAwait(false))
        {
            await consumer.AssignAsync(ends.Keys.ToDictionary(each => each, StartOf), token).ConfigureAwait(false);
            await foreach (ConsumedRecord record in consumer.ReadUntilAsync(ends, token).ConfigureAwait(false))
            {
                (_read[record.Partition], _count) = (record.Offset + 1, _count + 1);
                if (matches(record))
                {
                    Found = record;
                    return;
                }
            }
        }

        foreach ((TopicPartition partition, Offset end) in ends)
            _read[partition] = Offset.Max(end, _read.GetValueOrDefault(partition));
    }

    private StartPosition StartOf(TopicPartition partition) =>
        _read.TryGetValue(partition, out Offset next) ? StartPosition.At(next) : StartPosition.Earliest;
}
