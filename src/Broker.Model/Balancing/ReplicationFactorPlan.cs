namespace Broker.Model.Balancing;

/// <summary>Gives a topic's partitions another number of replicas, without moving any that stay.</summary>
internal static class ReplicationFactorPlan
{
    /// <summary>Holds a missing replica, so that the rule for drains chooses a real broker for it.</summary>
    private static readonly BrokerId Placeholder = new(int.MaxValue);

    /// <summary>Changes the layout, whose <see cref="ReplicaLayout.Moves"/> are then the plan.</summary>
    /// <param name="factor">At least 1.</param>
    /// <param name="faultOf">Rates a partition's replica: 3 if offline, 2 if lagging, 1 if draining, else 0.</param>
    /// <returns>Why the topic cannot have so many replicas, with the remedy; null if it can.</returns>
    public static string? Run(ReplicaLayout layout, string topic, int factor, Func<int, BrokerId, int> faultOf)
    {
        List<PlannedPartition> partitions = [.. layout.Partitions.Where(each => each.Spec.Name.Topic == topic)];
        foreach (PlannedPartition partition in partitions)
        {
            while (partition.Replicas.Length > factor)
                layout.RemoveReplica(partition, Surplus(partition, faultOf));
        }

        // The largest first, because small ones fit more easily.
        PlannedBroker missing = layout.Find(Placeholder);
        partitions = [.. partitions.OrderByDescending(each => each.Bytes)];
        while (partitions.FindAll(each => each.Replicas.Length < factor) is [_, ..] incomplete)
        {
            foreach (PlannedPartition partition in incomplete)
            {
                int count = partition.Replicas.Length;
                layout.AddReplica(partition, missing);
                if (Evacuation.Destination(layout, partition, missing, layout.Active) is not { } destination)
                {
                    return Evacuation.IsEverywhere(layout, partition)
                        ? $"a replication factor of {factor} needs {factor} brokers, but only {count} can take replicas"
                        : $"too few brokers have disk space for {factor} replicas of '{topic}': free some, or add one";
                }

                layout.Move(partition, missing, destination, MoveReason.Drain, "");
            }
        }

        return null;
    }

    /// <summary>Drops unhealthy replicas first. Keeps the rack spread and the preferred leader.</summary>
    private static PlannedBroker Surplus(PlannedPartition partition, Func<int, BrokerId, int> faultOf) =>
        partition.Replicas.MaxBy(broker => (
            faultOf(partition.Spec.Name.Partition, broker.Id),
            partition.OthersIn(broker.Rack, broker),
            partition.RankOf(broker),
            broker != partition.Replicas[0],
            broker.ReplicasOf(partition.Topic)))!;
}
