using System.IO.Hashing;
using System.Runtime.InteropServices;
using Broker.Client.Metadata;
using Broker.Model;
using Broker.Protocol.Records;

namespace Broker.Client.Producing;

/// <summary>
/// Places records as Java clients do: a key by its hash; records without a key stay on one partition until a batch is
/// full or acknowledged and then go on to the next that has a leader (KIP-480). Guarded by the caller's lock.
/// </summary>
internal sealed class Partitioner(ProducerOptions settings)
{
    private readonly Dictionary<string, Turn> _unkeyed = [];
    private Turn? _chosen;

    public int Choose(in OutgoingRecord record, TopicSnapshot topic, int size, ClusterSnapshot cluster)
    {
        int partitions = topic.Leaders.Length;
        if (settings.Partitioner is { } custom)
        {
            return custom.Partition(record.Topic, record.Key, partitions);
        }

        // Ordered groups stay where they were before partitions were added.
        int ordered = topic.OrderedPartitions > 0 ? Math.Min(topic.OrderedPartitions, partitions) : partitions;
        bool hasGroupId = false;

        // Always murmur2, so that a group has one partition through every protocol. A header that was only copied from
        // a job yields to the key, because this topic may be partitioned or compacted by key.
        for (int i = (record.Headers?.Count ?? 0) - 1; i >= 0; i--)
        {
            (string name, byte[]? group) = record.Headers![i];
            if (name != QueueHeaders.GroupId || group is not { Length: > 0 })
                continue;
            if (record.Key is null || record.PartitionsByGroup)
                return (int)((Murmur2.Hash(group) & int.MaxValue) % (uint)ordered);
            hasGroupId = true;
        }

        // librdkafka treats an empty key as no key.
        bool isCrc = settings.KeyHash == KeyHash.Crc32;
        if (record.Key is { } key && !(isCrc && key.IsEmpty))
        {
            uint count = (uint)(topic.OrdersKey(hasGroupId) ? ordered : partitions);
            return (int)((isCrc ? Crc32.HashToUInt32(key.Span) : Murmur2.Hash(key.Span) & int.MaxValue) % count);
        }

        Turn turn = _chosen = CollectionsMarshal.GetValueRefOrAddDefault(_unkeyed, record.Topic, out _) ??= new();
        if (turn.Bytes + size > settings.BatchBytes || turn.FirstBatch is { IsCompleted: true })
            (turn.Number, turn.Bytes, turn.FirstBatch) = (turn.Number + 1, 0, null);

        // Once for each batch. If no partition has a leader, this ends where it began.
        for (int left = turn.Bytes == 0 ? partitions : 0; left > 0; left--, turn.Number++)
        {
            if (cluster.AddressOfLeader(new(record.Topic, (int)(turn.Number % partitions))) is not null)
                break;
        }

        turn.Bytes += size;
        return (int)(turn.Number % partitions);
    }

    /// <summary>Reports the batch that received the last record; null if the record waits.</summary>
    public void Appended(ProducerBatch? batch)
    {
        _chosen?.FirstBatch ??= batch?.Done;
        _chosen = null;
    }

    /// <summary>The records without a key that a topic's current partition has received.</summary>
    private sealed class Turn
    {
        public long Number { get; set; } = Random.Shared.Next();
        public long Bytes { get; set; }
        public Task? FirstBatch { get; set; }
    }
}
