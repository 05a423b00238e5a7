namespace Broker.Client.Moving;

/// <summary>The balancer's state and moves. The lists have only topics that the caller may describe.</summary>
internal sealed record BalancerStatus
{
    public required BalancerState State { get; init; }

    /// <summary>A human-readable description of the state.</summary>
    public required string Message { get; init; }

    /// <summary>Every registered broker, by id.</summary>
    public required IReadOnlyList<BalancerBroker> Brokers { get; init; }

    /// <summary>Up to 1,000 reassignments in progress, including manual ones.</summary>
    public required IReadOnlyList<BalancerMove> Running { get; init; }

    /// <summary>The next 1,000 moves, in order.</summary>
    public required IReadOnlyList<BalancerMove> Planned { get; init; }

    /// <summary>The last 100 moves that finished under the current metadata leader, the newest first.</summary>
    public required IReadOnlyList<BalancerMove> Recent { get; init; }

    /// <summary>The number of all planned moves.</summary>
    public required int PlannedMoves { get; init; }

    /// <summary>The bytes that all planned moves will copy.</summary>
    public required long PlannedBytes { get; init; }

    /// <summary>The number of manually placed partitions, which the balancer does not move.</summary>
    public required int PinnedPartitions { get; init; }
}
