using Broker.Model;
using Broker.Model.Balancing;

namespace Broker.Metadata;

/// <summary>What the balancer would do now. Pure.</summary>
/// <param name="Moves">The urgent ones first.</param>
/// <param name="Hold">Why only urgent moves are planned; null if the plan is complete.</param>
/// <param name="Obstacle">An urgent problem that the moves do not solve, with its remedy. Names no topic.</param>
internal sealed record BalancerPlan(IReadOnlyList<PlannedMove> Moves, string? Hold, string? Obstacle)
{
    public static readonly BalancerPlan Empty = new([], null, null);

    /// <summary>The broker that the obstacle is about, if any.</summary>
    public BrokerId? Blocker { get; init; }

    /// <param name="disks">A live broker without a report is unreachable.</param>
    public static BalancerPlan Make(
        ClusterImage image,
        IReadOnlyDictionary<BrokerId, RoomReport> disks,
        IReadOnlyDictionary<PartitionId, long> traffic,
        BalanceLimits limits)
    {
        ReplicaLayout layout = new ImageLayout(image, disks) { Limits = limits, Traffic = traffic }.Build(
            broker => broker.IsDraining, broker => image.IsInMaintenance(broker) || !disks.ContainsKey(broker));
        PlannedBroker[] absent =
            [.. layout.Brokers.Where(broker => broker is { IsActive: false, IsLeaving: false, Replicas: > 0 })];
        PlannedBroker? blocked = null;
        foreach (PlannedBroker leaving in layout.Brokers.Where(broker => broker.IsLeaving))
        {
            if (Evacuation.Run(layout, leaving, absent).Count > 0)
                blocked ??= leaving;
        }

        // Balancing around a broker that is away or cordoned would be undone when it returns or is emptied.
        if (absent.Length == 0)
            BalancePlanner.Balance(layout);
        else
            DiskRelief.Run(layout);
        string? hold = absent.Length == 0 ? null : HoldOf(image, absent[0].Id);
        List<PlannedMove> moves = layout.Moves();
        bool isFinal = hold is null && moves.Count == 0;
        PlannedBroker? full = DiskRelief.Overfull(layout).MaxBy(broker => broker.Usage);
        return new BalancerPlan(moves, hold, ObstacleOf(full, blocked) ?? (isFinal ? RackObstacleOf(layout) : null))
        {
            Blocker = (full ?? blocked)?.Id,
        };
    }

    private static string? RackObstacleOf(ReplicaLayout layout) => RackRepair.CountBlocked(layout) is > 0 and var count
        ? $"{count} partition(s) keep replicas in one rack, because the other racks lack the disk space. Add a broker "
            + "or free disk space there."
        : null;

    private static string HoldOf(ClusterImage image, BrokerId broker) =>
        image.IsInMaintenance(broker) ? $"Broker {broker} is in maintenance."
        : image.IsCordoned(broker) ? $"Broker {broker} is cordoned and still has replicas."
        : image.IsAlive(broker) ? $"Broker {broker} did not report its disk usage."
        : $"Broker {broker} is down and still has replicas.";

    private static string? ObstacleOf(PlannedBroker? full, PlannedBroker? blocked)
    {
        if (full is not null)
        {
            return $"The disk of broker {full.Id} stays {Math.Round(100 * full.Usage)}% full, because its partitions "
                + "are pinned, miss a replica or fit nowhere else. Start or add a broker, grow the disk, lower "
                + "retention or unpin topics.";
        }

        return blocked is not null
            ? $"No broker can take {blocked.Replicas} replica(s) of draining broker {blocked.Id}. Add a broker, free "
                + "disk space or cancel the drain."
            : null;
    }
}
