using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Partitions;

/// <summary>
/// The part of a partition's log that came from another cluster (docs/design/administration.md). Any thread.
/// </summary>
internal static class CopiedRecords
{
    /// <summary>The offset after them. It is the log end until the topic's own first epoch has begun.</summary>
    public static Offset EndIn(IPartitionReplica replica, TopicOrigin origin) =>
        (origin.Opening is null ? null : replica.EndOfEpoch(new(origin.FirstEpoch - 1))?.End) ?? replica.NextOffset;

    /// <summary>The size of the later records; null if no copied record is left.</summary>
    public static long? BytesAfter(IPartitionReplica replica, TopicOrigin origin) =>
        EndIn(replica, origin) is var end && replica.LogStart < end ? replica.KnownBytesFrom(end) : null;
}
