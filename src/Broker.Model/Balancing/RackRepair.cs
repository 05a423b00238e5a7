namespace Broker.Model.Balancing;

/// <summary>Separates replicas that share a rack, as they do after they were rebuilt during a rack's outage.</summary>
internal static class RackRepair
{
    internal static void Run(ReplicaLayout layout)
    {
        if (layout.Brokers.DistinctBy(broker => broker.Rack).Count() < 2)
            return;

        foreach (PlannedPartition partition in layout.Partitions.Where(each => each.IsFree))
        {
            while (BestMove(layout, partition) is var (from, to))
            {
                layout.Move(
                    partition, from, to, MoveReason.Rack, $"Broker {from.Id} shares a rack with another replica.");
            }
        }
    }

    /// <summary>The partitions that another rack would spread better, but whose brokers lack the disk space.</summary>
    public static int CountBlocked(ReplicaLayout layout) => layout.Partitions.Count(partition =>
        partition.IsFree && partition.Replicas.Any(from => SharesRack(partition, from)
            && layout.Active.Any(to => !partition.IsOn(to) && partition.RackGain(from, to) > 0)));

    private static bool SharesRack(PlannedPartition partition, PlannedBroker replica) =>
        replica.IsActive && partition.OthersIn(replica.Rack, replica) > 0;

    // The move that does most for even counts; among equals, one that leaves the leader alone.
    private static (PlannedBroker From, PlannedBroker To)? BestMove(ReplicaLayout layout, PlannedPartition partition)
    {
        (PlannedBroker, PlannedBroker)? best = null;
        long bestScore = long.MinValue;
        foreach (PlannedBroker from in partition.Replicas)
        {
            if (!SharesRack(partition, from))
                continue;

            foreach (PlannedBroker to in layout.Active)
            {
                long score = (2L * (from.Replicas - to.Replicas)) + (from == partition.Leader ? 0 : 1);
                if (score > bestScore && partition.RackGain(from, to) > 0 && layout.CanMove(partition, from, to))
                    (best, bestScore) = ((from, to), score);
            }
        }

        return best;
    }
}
