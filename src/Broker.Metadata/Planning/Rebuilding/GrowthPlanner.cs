using Broker.Model;
using Broker.Model.Balancing;

namespace Broker.Metadata;

/// <summary>Adds replicas to partitions that have too few only because of an earlier default. Pure.</summary>
internal static class GrowthPlanner
{
    private static readonly BrokerId Placeholder = new(int.MaxValue);

    /// <summary>The partitions to grow, those of internal topics first. A pinned one was placed manually.</summary>
    /// <param name="isExempt">Selects the topics that the operator has excluded.</param>
    public static List<(TopicImage Topic, int Index)> Find(
        ClusterImage image, GrowthTargets targets, Predicate<string> isExempt) =>
    [
        .. from topic in image.Topics.Values
           let factor = targets.Of(topic.Name)
           where InternalTopics.FewestReplicas(topic) < factor && !isExempt(topic.Name)
           from index in Enumerable.Range(0, topic.Partitions.Count)
           let partition = topic.Partitions[index]
           where partition is { IsPinned: false, Reassignment: null } && partition.Replicas.Length < factor
               && DefaultReplication.Caused(image, topic, partition.Replicas.Length)
           orderby InternalTopics.IsInternal(topic.Name) descending
           select (topic, index),
    ];

    /// <param name="disks">A broker without a report gets no replica, and its own partitions wait.</param>
    /// <param name="slots">The most reassignments that may copy at a time, including those of other causes.</param>
    public static Growth Make(
        ClusterImage image,
        GrowthTargets targets,
        Predicate<string> isExempt,
        IReadOnlyDictionary<BrokerId, RoomReport> disks,
        BalanceLimits limits,
        int slots)
    {
        ReplicaLayout layout = new ImageLayout(image, disks) { Limits = limits }
            .Build(_ => false, broker => !disks.ContainsKey(broker) || image.IsInMaintenance(broker));
        Dictionary<TopicPartition, PlannedPartition> planned = layout.Partitions.ToDictionary(each => each.Spec.Name);
        int free = slots - CountCopying(image, disks);
        List<PartitionTarget> grown = [];
        string? obstacle = null;
        foreach ((TopicImage topic, int index) in Find(image, targets, isExempt))
        {
            if (grown.Count >= free)
                break;

            PlannedPartition partition = planned[new TopicPartition(topic.Name, index)];
            if (!partition.Replicas.All(replica => image.IsAlive(replica.Id) && disks.ContainsKey(replica.Id)))
                obstacle ??= "their broker is down: start it";
            else if (AddReplicas(layout, partition, targets.Of(topic.Name)) is { } cause)
                obstacle ??= cause;
            else
                grown.Add(new(topic.Id, index, [.. partition.Replicas.Select(replica => replica.Id)]));
        }

        // An unknown origin is recorded, so that a topic that grows to two replicas can later grow to three.
        IEnumerable<MetadataRecord> origins = grown.Select(each => each.Topic).Distinct()
            .Where(id => !image.SingleReplicaByDefault.ContainsKey(id))
            .Select(id => new SingleReplicaCreated(id, IsDefault: true));
        return new(grown, grown.Count == 0 ? [] : [new PartitionsReassigned([.. grown]), .. origins], obstacle);
    }

    private static int CountCopying(ClusterImage image, IReadOnlyDictionary<BrokerId, RoomReport> disks) =>
        image.Topics.Values.Sum(topic => topic.Partitions.Where((partition, i) =>
            partition.Reassignment is not null && !partition.Adding.IsEmpty
            && !MoveOutlook.IsBlocked(image, new PartitionId(topic.Id, i), disks)).Count());

    /// <summary>Adds all missing replicas or none, because a group of two needs both to write.</summary>
    /// <returns>The obstacle and its remedy, or null.</returns>
    private static string? AddReplicas(ReplicaLayout layout, PlannedPartition partition, int factor)
    {
        int missing = factor - partition.Replicas.Length;
        PlannedBroker[] others = [.. layout.Active.Where(broker => !partition.IsOn(broker))];
        if (others.Length < missing)
            return $"fewer than {factor} brokers can take replicas: start or add brokers";

        // The internal topics are small, and every group and transaction depends on them.
        bool isEssential = InternalTopics.IsInternal(partition.Spec.Name.Topic);
        PlannedBroker[] roomy = Array.FindAll(others, broker => partition.Fits(broker)
            && (isEssential || broker.UsageWith(partition.Bytes) <= layout.Limits.DiskThreshold));
        if (roomy.Length < missing)
            return "a copy would take a disk above balancer.disk.threshold.percent: free disk space, or add a broker";

        PlannedBroker placeholder = layout.Find(Placeholder);
        for (int i = 0; i < missing; i++)
        {
            layout.AddReplica(partition, placeholder);
            PlannedBroker destination = Evacuation.Destination(layout, partition, placeholder, roomy)!;
            layout.Move(partition, placeholder, destination, MoveReason.Drain, "");
        }

        return null;
    }
}

/// <param name="Targets">The reassignments that <paramref name="Records"/> start.</param>
/// <param name="Obstacle">Why another partition cannot grow, with the remedy.</param>
internal sealed record Growth(
    IReadOnlyList<PartitionTarget> Targets, IReadOnlyList<MetadataRecord> Records, string? Obstacle);
