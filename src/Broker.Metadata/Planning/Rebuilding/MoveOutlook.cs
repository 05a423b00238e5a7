using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>Whether a reassignment can make progress, as far as the metadata leader knows. Pure.</summary>
internal static class MoveOutlook
{
    /// <summary>
    /// Whether a reassignment waits for a broker. It then copies nothing, and must not count towards any limit. The
    /// image keeps the name of a leader that has lost its quorum, so that broker's own report is consulted too.
    /// </summary>
    public static bool IsBlocked(ClusterImage image, PartitionId id, IReadOnlyDictionary<BrokerId, RoomReport> disks) =>
        image.FindPartition(id) is { Reassignment: not null } partition
        && (!image.IsAlive(partition.Leader) || !MayHaveQuorum(image, partition) || !partition.Adding.All(image.IsAlive)
            || disks.GetValueOrDefault(partition.Leader)?.BlockedMoves?.Contains(id) == true);

    /// <summary>
    /// Whether the group may be able to change its membership. Only voters are in sync, so an ISR with a new replica
    /// shows that the group may no longer need the original ones.
    /// </summary>
    internal static bool MayHaveQuorum(ClusterImage image, PartitionImage partition) =>
        HasMajority(image, partition.Original)
        || (image.IsAlive(partition.Leader) && !partition.InSync.All(partition.Original.Contains));

    internal static bool HasMajority(ClusterImage image, ImmutableArray<BrokerId> voters) =>
        voters.Count(image.IsAlive) > voters.Length / 2;
}
