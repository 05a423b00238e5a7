namespace Broker.Model.Balancing;

/// <summary>
/// Evens out preferred leaders without copying. If no follower of a loaded broker has too few, a leadership is passed
/// along a chain of partitions, which leaves the brokers in between unchanged.
/// </summary>
internal static class LeaderCountBalance
{
    public static void Run(ReplicaLayout layout)
    {
        (int least, int most) = layout.CountBounds(broker => broker.Leads);
        HashSet<PlannedBroker> exhausted = [];
        bool hasChanged = false;
        while (layout.Active.Where(broker => !exhausted.Contains(broker)).MaxBy(broker => broker.Leads) is { } from)
        {
            bool IsNeeded(PlannedBroker to) =>
                to.CanLead && from.Leads >= to.Leads + 2 && (from.Leads > most || to.Leads < least);

            if (layout.Active.Any(IsNeeded) && TryShift(layout, from, IsNeeded))
                hasChanged = true;
            else if (exhausted.Add(from) && exhausted.Count == layout.Active.Count && hasChanged)
                (exhausted, hasChanged) = ([], false);
        }
    }

    // Breadth first over "leads a partition that the next broker has a replica of".
    private static bool TryShift(ReplicaLayout layout, PlannedBroker from, Func<PlannedBroker, bool> isNeeded)
    {
        var cameBy = new PlannedPartition?[layout.Brokers.Count];
        for (List<PlannedBroker> level = [from]; level.Count > 0;)
        {
            level = [.. level.SelectMany(leader => Reach(leader, from, cameBy))];
            if (level.MinBy(broker => broker.Leads) is not { } to || !isNeeded(to))
                continue;

            string explanation =
                $"Broker {from.Id} has {from.Leads} preferred leaders and broker {to.Id} has {to.Leads}.";
            for (PlannedBroker next = to; next != from;)
            {
                PlannedPartition partition = cameBy[next.Index]!;
                PlannedBroker previous = partition.Leader!;
                layout.Lead(partition, next, MoveReason.Leaders, explanation);
                next = previous;
            }

            return true;
        }

        return false;
    }

    // Prefers partitions that the plan changes anyway.
    private static List<PlannedBroker> Reach(PlannedBroker leader, PlannedBroker start, PlannedPartition?[] cameBy)
    {
        List<PlannedBroker> reached = [];
        foreach (PlannedPartition partition in leader.Partitions)
        {
            if (partition.Leader != leader || !partition.IsFree)
                continue;

            foreach (PlannedBroker next in partition.Replicas)
            {
                if (next == start || !next.CanLead || !partition.MayBeLedBy(next))
                    continue;
                PlannedPartition? known = cameBy[next.Index];
                if (known is null)
                    reached.Add(next);
                if (known is null || (known.Leader == leader && known.Cause is null && partition.Cause is not null))
                    cameBy[next.Index] = partition;
            }
        }

        return reached;
    }
}
