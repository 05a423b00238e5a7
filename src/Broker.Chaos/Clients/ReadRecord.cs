using Broker.Model;

namespace Broker.Chaos.Clients;

/// <summary>A record as a client got it.</summary>
internal readonly record struct ReadRecord(TopicPartition Partition, long Offset, long Value);
