using Broker.Model;
using Broker.Model.Balancing;

namespace Broker.Client.Moving;

/// <summary>Plans the reassignments that move all replicas off a broker. Deterministic; performs no I/O.</summary>
internal static class DrainPlan
{
    /// <summary>Computes the moves, without starting them.</summary>
    /// <param name="leaving">The broker to drain.</param>
    /// <param name="layout">The cluster's layout. Other draining brokers get no replicas.</param>
    /// <returns>One move for each partition on the broker that is not already being moved off it.</returns>
    /// <exception cref="NoRoomException">
    /// Every other live broker already has a replica of some partition, or lacks the disk space for it.
    /// </exception>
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
