using Broker.Model;

namespace Broker.Client;

/// <summary>A consumed record as raw bytes, with its position.</summary>
/// <param name="Key">The key, or null if the record has none.</param>
/// <param name="Value">The value, or null for a tombstone.</param>
public sealed record ConsumedRecord(
    TopicPartition Partition,
    Offset Offset,
    DateTimeOffset Timestamp,
    byte[]? Key,
    byte[]? Value,
    IReadOnlyList<KeyValuePair<string, byte[]?>> Headers);
