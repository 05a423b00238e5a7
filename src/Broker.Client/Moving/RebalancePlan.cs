using Broker.Model;
using Broker.Model.Balancing;

namespace Broker.Client.Moving;

/// <summary>
/// The moves that relieve full disks, spread replicas over racks, and bring each broker's replicas, bytes and preferred
/// leaders within a tenth of the mean, or as near as whole replicas and racks allow. It is the balancer's planner,
/// without traffic measurements. Pure: the same layout gives the same plan.
/// </summary>
internal sealed class RebalancePlan
{
    private RebalancePlan(ReplicaLayout layout)
    {
        Before = SharesOf(layout);
        BalancePlanner.Balance(layout);
        After = SharesOf(layout);
        Moves = PlannerInput.MovesOf(layout);
        Explanations = layout.Moves().ToDictionary(move => move.Partition, move => move.Explanation);
        var bytes = new ByteBalance(layout);
        Uneven =
        [
            .. layout.Active.Where(broker => Math.Abs(broker.Bytes - bytes.Mean) > bytes.Tolerance)
                .Select(broker => Explain(layout, broker, bytes)),
        ];
    }

    /// <summary>
    /// The moves, sorted by topic and partition; empty if the cluster is balanced. A move that only reorders the
    /// replicas changes the preferred leader and copies no data.
    /// </summary>
    public IReadOnlyList<ReplicaMove> Moves { get; }

    /// <summary>The reason for each move, as a sentence.</summary>
    public IReadOnlyDictionary<TopicPartition, string> Explanations { get; }

    /// <summary>The load of each broker that can take replicas, before the moves and sorted by id.</summary>
    public IReadOnlyList<BrokerShare> Before { get; }

    /// <summary>The load of the same brokers after the moves.</summary>
    public IReadOnlyList<BrokerShare> After { get; }

    /// <summary>The brokers whose bytes would still differ from the mean by more than 10%, sorted by id.</summary>
    public IReadOnlyList<UnevenBroker> Uneven { get; }

    /// <summary>
    /// Draining or cordoned brokers, and those in maintenance, keep their replicas and get none.
    /// A partition stays if it is
    /// pinned, is already moving or has a replica on a broker that is down.
    /// </summary>
    public static RebalancePlan Make(ClusterLayout layout) => new(PlannerInput.Of(layout));

    private static BrokerShare[] SharesOf(ReplicaLayout layout) =>
        [.. layout.Active.Select(broker => new BrokerShare(broker.Id, broker.Replicas, broker.Leads, broker.Bytes))];

    // A broker may have its excess in one piece, or find no piece small enough for its deficit.
    private static UnevenBroker Explain(ReplicaLayout layout, PlannedBroker broker, ByteBalance bytes)
    {
        PlannedPartition? largest =
            (broker.Bytes > bytes.Mean ? broker.Partitions : layout.Partitions).MaxBy(partition => partition.Bytes);
        return largest?.Bytes > bytes.Tolerance
            ? new UnevenBroker(broker.Id, broker.Bytes, bytes.Mean, largest.Spec.Name, largest.Bytes)
            : new UnevenBroker(broker.Id, broker.Bytes, bytes.Mean, null, 0);
    }
}
