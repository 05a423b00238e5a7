namespace Broker.Model.Balancing;

// Each step keeps what the steps before it have achieved, so a second plan on the result is empty:
//   1. disks     replicas leave a disk above the threshold
//   2. racks     leader racks get a replica, and replicas that share a rack move apart, even if counts get uneven
//   3. replicas  counts come within a tenth of the mean
//   4. bytes     sizes come within a tenth of the mean, and counts stay as even as they are
//   5. leaders   preferred leaders come within a tenth of the mean, by reordering replica lists
//   6. traffic   leaders' traffic comes within a fifth of the mean, and their counts stay even
// No move changes a replication factor, concentrates replicas in a rack or overfills a disk.

/// <summary>
/// The planner of the balancer and of <c>broker cluster rebalance</c>. Pure: the same layout gives the same moves.
/// </summary>
internal static class BalancePlanner
{
    /// <summary>Adds the moves that balance the cluster to the layout.</summary>
    public static void Balance(ReplicaLayout layout)
    {
        DiskRelief.Run(layout);
        LeaderRackRepair.Run(layout);
        RackRepair.Run(layout);
        do
        {
            ReplicaBalance.Run(layout);
        }
        while (ByteBalance.Run(layout));

        LeaderCountBalance.Run(layout);
        TrafficBalance.Run(layout);
    }
}
