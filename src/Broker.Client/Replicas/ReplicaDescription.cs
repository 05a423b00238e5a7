using Broker.Model;

namespace Broker.Client.Replicas;

/// <summary>
/// The Raft state of one partition replica, as reported by its broker. Indexes count Raft log entries, and offsets
/// count records.
/// </summary>
internal sealed record ReplicaDescription
{
    /// <summary>The broker that hosts the replica.</summary>
    public required BrokerId Broker { get; init; }

    /// <summary>The Raft role: <c>leader</c>, <c>follower</c>, <c>preCandidate</c> or <c>candidate</c>.</summary>
    public required string Role { get; init; }

    /// <summary>The latest leader that this replica knows of, or <see cref="BrokerId.None"/>.</summary>
    public required BrokerId Leader { get; init; }

    /// <summary>The Raft term, which is also the leader epoch.</summary>
    public required Term Term { get; init; }

    /// <summary>The index of the first entry in its log.</summary>
    public required LogIndex FirstIndex { get; init; }

    /// <summary>The index of the last entry in its log, flushed or not.</summary>
    public required LogIndex LastIndex { get; init; }

    /// <summary>The index of the last entry that is flushed to disk.</summary>
    public required LogIndex FlushedIndex { get; init; }

    /// <summary>The highest index that it knows to be committed.</summary>
    public required LogIndex CommitIndex { get; init; }

    /// <summary>The log start offset.</summary>
    public required Offset LogStart { get; init; }

    /// <summary>The log end offset.</summary>
    public required Offset LogEnd { get; init; }

    /// <summary>
    /// The lagging follower that keeps the leader from deleting expired records, or <see cref="BrokerId.None"/>.
    /// </summary>
    public required BrokerId HeldBackBy { get; init; }

    /// <summary>
    /// Whether the replica may have lost acknowledged entries or its vote. Until it has caught up, it does not lead or
    /// count towards a majority.
    /// </summary>
    public required bool Abstains { get; init; }

    /// <summary>Whether flushed data was found corrupt or missing while the replica was running.</summary>
    public required bool IsDamaged { get; init; }

    /// <summary>Whether it is installing a snapshot, because the leader has deleted entries that it needs.</summary>
    public required bool BeginsAnew { get; init; }

    /// <summary>Whether it is out of disk space, or its writes fail.</summary>
    public required bool IsStorageFull { get; init; }

    /// <summary>Whether its group is idle and hibernates.</summary>
    public required bool IsAsleep { get; init; }

    /// <summary>The voters. During a membership change, the new ones.</summary>
    public required IReadOnlyList<BrokerId> Voters { get; init; }

    /// <summary>The old voters during a membership change (joint consensus); otherwise empty.</summary>
    public required IReadOnlyList<BrokerId> Outgoing { get; init; }

    /// <summary>The non-voting replicas, which receive the log while they catch up.</summary>
    public required IReadOnlyList<BrokerId> Learners { get; init; }

    /// <summary>Whether the log entry that defines this membership is committed.</summary>
    public required bool IsConfigurationCommitted { get; init; }

    /// <summary>On the leader, the progress of the other replicas; otherwise empty.</summary>
    public required IReadOnlyList<FollowerDescription> Followers { get; init; }

    /// <summary>The recent elections that the broker has seen since it started, latest first.</summary>
    public required IReadOnlyList<ElectionDescription> Elections { get; init; }

    /// <summary>On the leader, the high watermark; otherwise -1.</summary>
    public required long HighWatermark { get; init; }

    /// <summary>Whether it considers itself the leader. See <see cref="ReplicaSurvey.LeaderOf"/>.</summary>
    public bool IsLeader => Role == "leader";

    /// <summary>
    /// Whether it abstains, is corrupt or is installing a snapshot. It counts towards no majority until it has been
    /// re-replicated.
    /// </summary>
    public bool IsQuarantined => Abstains || IsDamaged || BeginsAnew;
}
