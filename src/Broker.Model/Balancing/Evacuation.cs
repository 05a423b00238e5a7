namespace Broker.Model.Balancing;

/// <summary>Replaces the replicas of a broker that is being drained or is lost, pinned ones too.</summary>
internal static class Evacuation
{
    /// <summary>Moves every replica that has a destination, and returns the partitions that have none.</summary>
    /// <param name="absent">Brokers that are expected back. A replica waits for one rather than share a rack.</param>
    public static List<PlannedPartition> Run(
        ReplicaLayout layout, PlannedBroker leaving, IReadOnlyList<PlannedBroker>? absent = null)
    {
        List<PlannedPartition> stuck = [];
        string explanation = $"Broker {leaving.Id} is being drained.";

        // The largest first, because small ones fit more easily.
        foreach (PlannedPartition partition in leaving.Partitions.OrderByDescending(each => each.Bytes).ToList())
        {
            if (Destination(layout, partition, leaving, layout.Active) is not { } destination)
                stuck.Add(partition);
            else if (absent is null || KeepsRacks(destination) || !absent.Any(KeepsRacks))
                layout.Move(partition, leaving, destination, MoveReason.Drain, explanation);

            bool KeepsRacks(PlannedBroker to) => !partition.IsOn(to) && partition.RackGain(leaving, to) >= 0;
        }

        return stuck;
    }

    /// <summary>
    /// The candidate in the rack with the fewest of the partition's replicas, then one with a disk that is not nearly
    /// full, then one that keeps the leader rack, then the one with the fewest replicas. Null if each has a replica
    /// already or lacks the disk space.
    /// </summary>
    public static PlannedBroker? Destination(
        ReplicaLayout layout, PlannedPartition partition, PlannedBroker leaving, IEnumerable<PlannedBroker> candidates)
        => candidates.Where(broker => !partition.IsOn(broker) && partition.Fits(broker)).MinBy(broker => (
            partition.OthersIn(broker.Rack, leaving),
            broker.UsageWith(partition.Bytes) > layout.Ceiling,
            -partition.LeaderRackGain(leaving, broker),
            broker.Replicas));

    /// <summary>Whether every active broker has a replica, so that disk space is not the obstacle.</summary>
    public static bool IsEverywhere(ReplicaLayout layout, PlannedPartition partition) =>
        layout.Active.All(partition.IsOn);
}
