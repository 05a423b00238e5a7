using Broker.Model;

namespace Broker.Client;

/// <summary>The partition and offset of an acknowledged record.</summary>
/// <param name="Partition">The partition that the record was written to.</param>
/// <param name="Offset">
/// The record's offset, or -1 if the broker did not report it (<see cref="Acks.None"/>, or a deduplicated retry).
/// </param>
public readonly record struct RecordPosition(TopicPartition Partition, Offset Offset);
