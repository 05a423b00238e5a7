using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Records;

namespace Broker.Server.Routing.Writing;

/// <summary>Selects a record's partition by its ordered group or its key, as the SDK does, or by its id.</summary>
internal readonly struct RecordPlacement(ClusterImage image, TopicImage topic, QueueImage? queue)
{
    // If not, AMQP messages keep the order of their session, whatever their group.
    private readonly bool _hasGroups = queue?.Ordering is ShareOrdering.Group or ShareOrdering.Key;

    private readonly OrderedKeys _keys = OrderedPartitions.KeysOf(queue);

    // Each partition deduplicates by itself, so a repeated message must go where the first one went.
    private readonly bool _deduplicates = topic.Partitions.Count > 1 && RuleResolver.Deduplicates(image, topic.Name);

    public RecordPlacement(ClusterImage image, TopicImage topic)
        : this(image, topic, image.FindQueue(topic))
    {
    }

    /// <summary>Null for a record with none of them.</summary>
    public int? PartitionOf(OutgoingRecord record) =>
        Select(record) is { } choice ? choice.Hash % choice.Partitions : null;

    /// <summary>
    /// Whether the record's ordered group has left a partition, because the topic's ordered partitions have changed.
    /// False if no number of partitions leads there: the producer then chose the partition in another way.
    /// </summary>
    public bool HasMovedFrom(OutgoingRecord record, int partition) =>
        topic.Configs.ContainsKey(OrderedPartitions.Config) && Select(record) is { IsOrdered: true, Hash: var hash }
        && PartitionOf(record) != partition
        && Enumerable.Range(1, topic.Partitions.Count).Any(count => hash % count == partition);

    private static int HashOf(ReadOnlySpan<byte> bytes) => (int)(Murmur2.Hash(bytes) & int.MaxValue);

    private static bool IsMessageId(KeyValuePair<string, byte[]?> header) => header.Key == QueueHeaders.MessageId;

    private (int Hash, int Partitions, bool IsOrdered)? Select(OutgoingRecord record)
    {
        // Any other topic may be partitioned or compacted by key.
        byte[]? group = GroupOf(record);
        if (group is not null && (_hasGroups || record.Key is null))
            return (HashOf(group), OrderedPartitions.Of(topic), true);
        if (record.Key is not { } key)
        {
            byte[]? id = _deduplicates ? record.Headers?.LastOrDefault(IsMessageId).Value : null;
            return id is null ? null : (HashOf(id), topic.Partitions.Count, false);
        }

        bool isOrdered = _keys == OrderedKeys.All || (_keys == OrderedKeys.WithGroupId && group is not null);
        return (HashOf(key.Span), isOrdered ? OrderedPartitions.Of(topic) : topic.Partitions.Count, isOrdered);
    }

    private byte[]? GroupOf(OutgoingRecord record)
    {
        for (int i = (record.Headers?.Count ?? 0) - 1; i >= 0; i--)
        {
            (string name, byte[]? id) = record.Headers![i];
            if ((name == QueueHeaders.GroupId || (_hasGroups && name == "amqp.group-id")) && id is { Length: > 0 })
                return id;
        }

        return null;
    }
}
