using Broker.Model;
using Broker.Model.Balancing;

namespace Broker.Client.Moving;

/// <summary>
/// Where the replicas of a broker that is to leave the cluster go. Pure: a function of what is given.
/// </summary>
public static class DrainPlan
{
    /// <param name="leaving">The broker that is to have no replica any more.</param>
    /// <param name="layout">What else is to leave gets nothing.</param>
    /// <returns>One move for each partition that is not leaving the broker yet; none if all are.</returns>
    /// <exception cref="NoRoomException">A partition has a replica on every other broker that is alive and has room on
    /// its disk.</exception>
    public static IReadOnlyList<ReplicaMove> Make(BrokerId leaving, ClusterLayout layout)
    {
        ReplicaLayout planned = PlannerInput.Of(layout, leaving);
        return Evacuation.Run(planned, planned.Find(leaving)) is [var stuck, ..]
            ? throw new NoRoomException(Explain(stuck.Spec, leaving, Evacuation.IsEverywhere(planned, stuck)))
            : PlannerInput.MovesOf(planned);
    }

    private static string Explain(PartitionSpec partition, BrokerId leaving, bool isEverywhere)
    {
        string name = $"{partition.Name.Topic}/{partition.Name.Partition}";
        return isEverywhere
            ? $"{name} has replicas on {string.Join(',', partition.Replicas)}, and no other live broker can replace "
                + $"broker {leaving}: start another broker, or reassign that partition to fewer replicas first"
            : $"{name} needs {partition.Bytes} bytes, and no other broker has enough disk space after the other "
                + "planned moves: start another broker, free disk space, or delete records first";
    }
}
