namespace Broker.Client;

/// <summary>A record to serialize and send. A null key is no key, and a null value is a tombstone.</summary>
public readonly record struct ProducerRecord<TKey, TValue>(string Topic, TKey? Key, TValue? Value)
{
    /// <summary>The target partition. Null lets the partitioner choose.</summary>
    public int? Partition { get; init; }

    /// <summary>
    /// Whether the ordered group in the headers selects the partition even if there is a key. <c>WithGroupId</c> sets
    /// it.
    /// </summary>
    public bool PartitionsByGroup { get; init; }

    /// <summary>The headers, in order, or null for none. Names may repeat.</summary>
    public IReadOnlyList<KeyValuePair<string, byte[]?>>? Headers { get; init; }

    /// <summary>The record's timestamp. Null uses the time of the call.</summary>
    public DateTimeOffset? Timestamp { get; init; }

    /// <summary>Sends a tombstone whatever the value is, for types that have no null.</summary>
    public bool AsTombstone { get; init; }
}
