namespace Broker.Model.Balancing;

/// <summary>Gives each partition a replica in the first of its leader racks that can take one.</summary>
internal static class LeaderRackRepair
{
    public static void Run(ReplicaLayout layout)
    {
        foreach (PlannedPartition partition in layout.Partitions)
        {
            if (partition.Leader is not { } leader || partition.RankOf(leader) == 0)
                continue;

            // Replacing a replica that shares its rack saves RackRepair a copy.
            PlannedBroker from = partition.Replicas.Where(replica => replica.IsActive).MaxBy(
                replica => (partition.OthersIn(replica.Rack, replica), partition.RankOf(replica), replica.Replicas))!;
            PlannedBroker? to = layout.Active
                .Where(each => partition.RankOf(each) < partition.RankOf(leader))
                .Where(each => layout.CanMove(partition, from, each))
                .MinBy(each => (partition.RankOf(each), each.Leads, each.Replicas));
            if (to is not null)
                layout.Move(partition, from, to, MoveReason.Rack, $"No replica is in leader rack {to.RackName}.");
        }
    }
}
