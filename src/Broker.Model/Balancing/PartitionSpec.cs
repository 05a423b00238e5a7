namespace Broker.Model.Balancing;

/// <summary>A partition as the planner's input.</summary>
/// <param name="Replicas">The preferred leader first. During a reassignment, its target.</param>
/// <param name="Bytes">The size of one complete replica.</param>
internal sealed record PartitionSpec(TopicPartition Name, IReadOnlyList<BrokerId> Replicas, long Bytes)
{
    public Mobility Mobility { get; init; }

    /// <summary>The client bytes per second that its leader serves.</summary>
    public long Traffic { get; init; }

    /// <summary>The racks that should lead it, the most preferred first; empty for any rack.</summary>
    public IReadOnlyList<string> LeaderRacks { get; init; } = [];

    /// <summary>The replicas that a running reassignment adds, with the bytes that each already has.</summary>
    public IReadOnlyList<(BrokerId Broker, long Bytes)> Adding { get; init; } = [];

    /// <summary>The replicas that a running reassignment removes.</summary>
    public IReadOnlyList<BrokerId> Removing { get; init; } = [];
}
