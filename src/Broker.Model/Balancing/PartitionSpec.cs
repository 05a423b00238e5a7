namespace Broker.Model.Balancing;

/// <summary>A partition as the planner's input.</summary>
/// <param name="Replicas">The preferred leader first. During a reassignment, its target.</param>
/// <param name="Bytes">The size of one complete replica.</param>
internal sealed record PartitionSpec(TopicPartition Name, IReadOnlyList<BrokerId> Replicas, long Bytes)
{
    public Mobility Mobility { get; init; }

    /// <summary>The client bytes per second that its leader serves.</summary>
    public long Traffic { get; init; }

    /// <summary>The replicas that a running reassignment adds, with the bytes that each already has.</summary>
    public IReadOnlyList<(BrokerId Broker, long Bytes)> Adding { get; init; } = [];

    /// <summary>The replicas that a running reassignment removes.</summary>
    public IReadOnlyList<BrokerId> Removing { get; init; } = [];
}

/// <summary>Why a partition may be moved. Replicas on a leaving broker are replaced in every case.</summary>
internal enum Mobility
{
    Free,

    /// <summary>A replica is lagging, perhaps because its disk is full: moved only to relieve a disk.</summary>
    Degraded,

    /// <summary>Pinned, already moving, or with a replica on a broker that is down.</summary>
    Fixed,
}
