using Broker.Model;

namespace Broker.Server.Groups.Log;

/// <param name="Offset">Null in a tombstone.</param>
internal sealed record OffsetRecord(string Group, TopicPartition Partition, CommittedOffset? Offset)
    : GroupRecord(Group);
