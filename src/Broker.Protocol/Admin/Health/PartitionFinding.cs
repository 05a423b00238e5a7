using Broker.Model;

namespace Broker.Protocol.Admin.Health;

/// <summary>A partition that has a problem.</summary>
internal sealed class PartitionFinding
{
    public required TopicPartition Name { get; init; }

    /// <summary>leaderless, quarantined, underReplicated, behind or storageFull.</summary>
    public required string State { get; init; }

    /// <summary>Its cause includes the details.</summary>
    public required Finding Problem { get; init; }

    public required IReadOnlyList<string> Details { get; init; }

    public required BrokerId Leader { get; init; }

    public required int LeaderEpoch { get; init; }

    public required IReadOnlyList<BrokerId> Replicas { get; init; }

    public required IReadOnlyList<BrokerId> InSync { get; init; }

    public required IReadOnlyList<BrokerId> Offline { get; init; }

    /// <summary>In entries, by the follower's id.</summary>
    public required IReadOnlyDictionary<int, long> Lags { get; init; }

    /// <summary>The replicas that are quarantined or out of disk space.</summary>
    public required IReadOnlyList<ReplicaReport> Faulty { get; init; }

    public required string? RebuildObstacle { get; init; }

    public required BrokerId? RetentionWaitsFor { get; init; }
}
