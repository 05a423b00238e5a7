using Broker.Model;

namespace Broker.Metadata;

/// <summary>
/// Rebuilds that were planned beyond the concurrency limit. A plan takes time for each partition of the cluster, so a
/// large cluster cannot make one whenever a slot is free. Immutable.
/// </summary>
internal sealed class RebuildBacklog(ClusterImage plannedOn, IReadOnlySet<BrokerId> lost, Rebuild plan)
{
    /// <summary>How many rebuilds to plan beyond the limit.</summary>
    public static int SizeFor(ClusterImage image) => image.Totals.Partitions / 500;

    /// <summary>Like <see cref="RebuildPlanner.Make"/>. Null if the backlog is used up or outdated.</summary>
    public Rebuild? Next(
        ClusterImage image,
        IReadOnlySet<BrokerId> overdue,
        IReadOnlySet<BrokerId> doubted,
        IReadOnlyDictionary<BrokerId, RoomReport> disks,
        int most)
    {
        if (image.Brokers != plannedOn.Brokers || !overdue.SetEquals(lost))
            return null;

        PartitionTarget[] waiting = [.. plan.Targets.Where(target =>
            Find(image, target) is { } now && Find(plannedOn, target) is { } before
            && now.Replicas == before.Replicas && now.Reassignment == before.Reassignment)];
        bool isBlocked = waiting.SelectMany(target => target.Replicas.Except(Find(image, target)!.Replicas))
            .Any(broker => doubted.Contains(broker) || disks.GetValueOrDefault(broker)?.Room == 0);
        return waiting.Length == 0 || isBlocked ? null : plan with
        {
            Targets = [.. waiting.Take(most - RebuildPlanner.CountRunning(image, overdue, disks))],
            HasQueued = true,
        };
    }

    private static PartitionImage? Find(ClusterImage image, PartitionTarget target) =>
        image.FindPartition(new PartitionId(target.Topic, target.Partition));
}
