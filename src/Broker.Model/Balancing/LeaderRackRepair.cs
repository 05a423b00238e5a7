namespace Broker.Model.Balancing;

/// <summary>Gives each partition a replica in the first two of its leader racks that can take one.</summary>
internal static class LeaderRackRepair
{
    public static void Run(ReplicaLayout layout)
    {
        PlannedBroker[] racks = [.. layout.Active.DistinctBy(broker => broker.Rack)];
        foreach (PlannedPartition partition in layout.Partitions.Where(each => each.Spec.LeaderRacks.Count > 0))
        {
            while (Source(partition) is { } from && racks.Any(rack => partition.LeaderRackGain(from, rack) > 0)
                && Destination(layout, partition, from) is { } to)
            {
                layout.Move(partition, from, to, MoveReason.Rack, $"No replica is in leader rack {to.RackName}.");
            }
        }
    }

    // Replacing a replica that shares its rack saves RackRepair a copy.
    private static PlannedBroker? Source(PlannedPartition partition) => partition.Replicas
        .Where(replica => replica.IsActive)
        .MaxBy(replica => (partition.OthersIn(replica.Rack, replica), partition.RankOf(replica), replica.Replicas));

    private static PlannedBroker? Destination(ReplicaLayout layout, PlannedPartition partition, PlannedBroker from) =>
        layout.Active.Where(to => partition.LeaderRackGain(from, to) > 0 && layout.CanMove(partition, from, to))
            .MinBy(to => (partition.RankOf(to), to.Leads, to.Replicas));
}
