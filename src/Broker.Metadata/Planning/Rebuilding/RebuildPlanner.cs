using System.Collections.Immutable;
using Broker.Model;
using Broker.Model.Balancing;

namespace Broker.Metadata;

// A partition whose target has a replica on an overdue broker gets a new target, if its group may have a quorum:
//   - If a move's target has lost its majority, the replicas that the move would remove stay instead. This copies
//     nothing, so it waits for no slot.
//   - Otherwise a live broker with enough disk space takes the dead one's position in the list, which keeps preferred
//     leaders even. The number of such rebuilds is limited, and the most vulnerable partitions come first.
//   - If there is no such broker, a move does without its dead destination, so that it can end.
// No target can lose records: replicas are deleted only after the group has committed a configuration without them.

/// <summary>Which replicas of brokers that are gone are rebuilt elsewhere now, and where. Pure.</summary>
internal static class RebuildPlanner
{
    /// <param name="overdue">Fenced for so long that nobody waits for them any more.</param>
    /// <param name="doubted">Not fenced, but not to be reached just now: they get nothing.</param>
    /// <param name="disks">What brokers tell of theirs; one that does not tell is taken to have room.</param>
    /// <param name="most">The most partitions that are rebuilt at the same time.</param>
    public static Rebuild Make(
        ClusterImage image,
        IReadOnlySet<BrokerId> overdue,
        IReadOnlySet<BrokerId> doubted,
        IReadOnlyDictionary<BrokerId, RoomReport> disks,
        int most)
    {
        if (overdue.Count == 0)
        {
            return Rebuild.Nothing;
        }

        List<Loss> losses = Find(image, overdue);
        if (losses.Count == 0)
        {
            return Rebuild.Nothing;
        }

        ReplicaLayout layout = new ImageLayout(image, disks).Build(broker => overdue.Contains(broker.Id));
        Dictionary<TopicPartition, PlannedPartition> planned = layout.Partitions.ToDictionary(each => each.Spec.Name);
        PlannedBroker[] reachable = [.. layout.Active.Where(broker => !doubted.Contains(broker.Id))];
        List<PartitionTarget> rebuilt = [], reverted = [];
        List<StuckPartition> stuck = [];
        int underWay = CountRunning(image, overdue, disks);
        bool hasQueued = false;
        foreach (Loss loss in losses.OrderBy(each => each.Spare))
        {
            PlannedPartition partition = planned[new TopicPartition(loss.Topic.Name, loss.Index)];
            RebuildObstacle? obstacle = ObstacleTo(loss, image, layout, partition);
            if (Revert(image, loss.Partition, overdue, obstacle) is { } remaining)
            {
                reverted.Add(new PartitionTarget(loss.Topic.Id, loss.Index, remaining));
            }
            else if (obstacle is not null)
            {
                stuck.Add(new StuckPartition(loss.Topic.Name, loss.Index, obstacle.Value));
            }
            else if (underWay >= most)
            {
                hasQueued = true;
            }
            else if (Replace(layout, partition, reachable) is { } target)
            {
                rebuilt.Add(new PartitionTarget(loss.Topic.Id, loss.Index, target));
                underWay++;
            }
        }

        return new Rebuild(
            [.. rebuilt, .. reverted],
            [.. stuck.OrderBy(each => each.Topic, StringComparer.Ordinal).ThenBy(each => each.Partition)])
        {
            Reverted = [.. reverted],
            HasQueued = hasQueued,
        };
    }

    /// <summary>The partitions that are being rebuilt, and are not blocked.</summary>
    internal static int CountRunning(
        ClusterImage image, IReadOnlySet<BrokerId> overdue, IReadOnlyDictionary<BrokerId, RoomReport> disks) =>
        image.Topics.Values.Sum(topic => topic.Partitions.Where((partition, i) =>
            partition.Reassignment is not null && !partition.Adding.IsEmpty && !partition.Target.Any(overdue.Contains)
            && partition.Removing.Any(overdue.Contains)
            && !MoveOutlook.IsBlocked(image, new PartitionId(topic.Id, i), disks)).Count());

    // In the order of topics and indexes.
    private static List<Loss> Find(ClusterImage image, IReadOnlySet<BrokerId> overdue)
    {
        List<Loss> losses = [];
        foreach (TopicImage topic in image.Topics.Values)
        {
            for (int i = 0; i < topic.Partitions.Count; i++)
            {
                PartitionImage partition = topic.Partitions[i];
                if (partition.Target.Any(overdue.Contains))
                {
                    int spare = partition.Original.Count(image.IsAlive) - (partition.Original.Length / 2);
                    losses.Add(new Loss(topic, i, partition, spare));
                }
            }
        }

        return losses;
    }

    private static RebuildObstacle? ObstacleTo(
        Loss loss, ClusterImage image, ReplicaLayout layout, PlannedPartition partition) =>
        !MoveOutlook.MayHaveQuorum(image, loss.Partition) ? RebuildObstacle.NoMajority
        : Evacuation.IsEverywhere(layout, partition) ? RebuildObstacle.NoRoom
        : layout.Active.Any(broker => !partition.IsOn(broker) && partition.Fits(broker)) ? null
        : RebuildObstacle.DisksFull;

    // A move's target with replicas that the partition already has in place of the overdue ones. Null if a rebuild is
    // the better remedy, or if that would not help.
    private static ImmutableArray<BrokerId>? Revert(
        ClusterImage image, PartitionImage partition, IReadOnlySet<BrokerId> overdue, RebuildObstacle? obstacle)
    {
        if (partition.Reassignment is null || obstacle == RebuildObstacle.NoMajority
            || (obstacle is null && MoveOutlook.HasMajority(image, partition.Target)))
        {
            return null;
        }

        // A dead original replica comes last. It keeps the replication factor, so that a later rebuild restores it.
        var spares = new Queue<BrokerId>(partition.Removing
            .Where(broker => image.IsAlive(broker) || partition.Original.Contains(broker))
            .OrderBy(broker => (!image.IsAlive(broker), !partition.Original.Contains(broker))));
        List<BrokerId> target = [];
        foreach (BrokerId replica in partition.Target)
        {
            // The replicas that a recovery restores are not new: the partition must get them back however late.
            bool isNew = partition.Adding.Contains(replica) && partition.PlacedAt(replica) != partition.CreatedAt;
            if (!overdue.Contains(replica))
                target.Add(replica);
            else if (spares.TryPeek(out BrokerId spare) && (isNew || image.IsAlive(spare)))
                target.Add(spares.Dequeue());
            else if (!isNew || obstacle is null)
                target.Add(replica);
        }

        return !target.SequenceEqual(partition.Target) && MoveOutlook.HasMajority(image, [.. target])
            ? [.. target]
            : null;
    }

    // As many of those who are gone as there are brokers to take their place; null where there is none just now.
    private static ImmutableArray<BrokerId>? Replace(
        ReplicaLayout layout, PlannedPartition partition, PlannedBroker[] reachable)
    {
        foreach (PlannedBroker lost in partition.Replicas.Where(replica => replica.IsLeaving).ToList())
        {
            if (Evacuation.Destination(layout, partition, lost, reachable) is { } destination)
            {
                layout.Move(partition, lost, destination, MoveReason.Drain, $"Broker {lost.Id} is lost.");
            }
        }

        return partition.Cause is null ? null : [.. partition.Replicas.Select(replica => replica.Id)];
    }

    /// <param name="Spare">How many more may die before nothing can be written any more: 1 is the last chance.</param>
    private readonly record struct Loss(TopicImage Topic, int Index, PartitionImage Partition, int Spare);
}
