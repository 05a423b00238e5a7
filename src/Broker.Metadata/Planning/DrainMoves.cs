using Broker.Model;
using Broker.Model.Balancing;

namespace Broker.Metadata;

/// <summary>The reassignments that a drain has yet to start. Pure.</summary>
/// <param name="Ready">The moves that can start now.</param>
/// <param name="Waiting">The moves whose target would have no live majority.</param>
/// <param name="NoDestination">The first replica that no broker can take.</param>
internal sealed record DrainMoves(
    IReadOnlyList<PlannedMove> Ready, IReadOnlyList<PlannedMove> Waiting, DrainObstacle? NoDestination)
{
    public static readonly DrainMoves None = new([], [], null);

    public DrainObstacle? NoMajority => Waiting is [var move, ..]
        ? new(move.Partition, $"would have no live majority on brokers {string.Join(", ", move.To)}: start them")
        : null;

    /// <summary>Whether the broker has a replica that no running reassignment removes.</summary>
    public static bool AreNeeded(ClusterImage image, BrokerId leaving) =>
        image.Topics.Values.Any(topic => topic.Partitions.Any(partition => partition.Target.Contains(leaving)));

    public static IEnumerable<PartitionId> ReplicasOn(ClusterImage image, BrokerId leaving) =>
        from topic in image.Topics.Values
        from index in Enumerable.Range(0, topic.Partitions.Count)
        where topic.Partitions[index].Replicas.Contains(leaving)
        select new PartitionId(topic.Id, index);

    /// <param name="disks">A broker without a report is assumed to have disk space.</param>
    /// <param name="avoided">Live brokers that must get no replicas, besides those in maintenance.</param>
    public static DrainMoves Make(
        ClusterImage image,
        BrokerId leaving,
        IReadOnlyDictionary<BrokerId, RoomReport> disks,
        BalanceLimits limits,
        IReadOnlyCollection<BrokerId> avoided)
    {
        if (!AreNeeded(image, leaving))
            return None;

        ReplicaLayout layout = new ImageLayout(image, disks) { Limits = limits }.Build(
            broker => broker.Id == leaving, broker => image.IsInMaintenance(broker) || avoided.Contains(broker));
        DrainObstacle? obstacle = Evacuation.Run(layout, layout.Find(leaving)) is [var stuck, ..]
            ? new(stuck.Spec.Name, Explain(stuck.Spec, leaving, Evacuation.IsEverywhere(layout, stuck)))
            : null;
        var byMajority = layout.Moves().ToLookup(move => MoveOutlook.HasMajority(image, [.. move.To]));
        return new DrainMoves([.. byMajority[true]], [.. byMajority[false]], obstacle);
    }

    private static string Explain(PartitionSpec partition, BrokerId leaving, bool isEverywhere) => isEverywhere
        ? $"has replicas on {string.Join(',', partition.Replicas)}, and no other live broker can replace broker "
            + $"{leaving}: start another broker, or reassign that partition to fewer replicas first"
        : $"needs {partition.Bytes} bytes, and no other broker has enough disk space after the other planned moves: "
            + "start another broker, free disk space, or delete records first";
}
