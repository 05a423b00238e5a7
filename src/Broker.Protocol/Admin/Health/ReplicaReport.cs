using System.Text.Json.Serialization;
using Broker.Model;

namespace Broker.Protocol.Admin.Health;

/// <summary>The Raft state of one replica, as its broker reports it.</summary>
internal sealed class ReplicaReport
{
    public required TopicPartition Partition { get; init; }

    public required BrokerId Broker { get; init; }

    /// <summary>leader, follower, preCandidate or candidate.</summary>
    public required string Role { get; init; }

    public required BrokerId Leader { get; init; }

    public required int Term { get; init; }

    public required long FirstIndex { get; init; }

    public required long LastIndex { get; init; }

    public required long FlushedIndex { get; init; }

    public required long CommitIndex { get; init; }

    public required long LogStart { get; init; }

    public required long LogEnd { get; init; }

    /// <summary>-1 except on the leader.</summary>
    public required long HighWatermark { get; init; }

    /// <summary>The follower that retention waits for, or none.</summary>
    public required BrokerId HeldBackBy { get; init; }

    public required bool Abstains { get; init; }

    public required bool IsCorrupt { get; init; }

    public required bool NeedsSnapshot { get; init; }

    public required bool IsStorageFull { get; init; }

    public required bool IsHibernating { get; init; }

    public required IReadOnlyList<BrokerId> Voters { get; init; }

    /// <summary>The old voters during joint consensus.</summary>
    public required IReadOnlyList<BrokerId> Outgoing { get; init; }

    public required IReadOnlyList<BrokerId> Learners { get; init; }

    public required bool IsConfigurationCommitted { get; init; }

    /// <summary>Empty except on the leader.</summary>
    public required IReadOnlyList<FollowerReport> Followers { get; init; }

    /// <summary>The latest first.</summary>
    public required IReadOnlyList<ElectionReport> Elections { get; init; }

    [JsonIgnore]
    public bool IsLeader => Role == "leader";

    [JsonIgnore]
    public bool IsQuarantined => Abstains || IsCorrupt || NeedsSnapshot;

    [JsonIgnore]
    public bool IsFaulty => IsQuarantined || IsStorageFull;
}
