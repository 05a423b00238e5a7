using System.Collections.Immutable;
using Broker.Model;
using Broker.Raft;

namespace Broker.Replication;

/// <summary>An immutable snapshot of a replica's state and its view of the group. Every change replaces it.</summary>
internal sealed record ReplicaStatus
{
    public required RaftRole Role { get; init; }

    public required Term Term { get; init; }

    /// <summary>The leader of the term; none while it is not known.</summary>
    public required BrokerId Leader { get; init; }

    /// <summary>The replica is the leader, and has committed an entry of its term.</summary>
    public bool IsLeaderReady { get; init; }

    /// <summary>On the leader, the ISR in ascending order, including the leader. Otherwise empty.</summary>
    public ImmutableArray<BrokerId> InSync { get; init; } = [];

    /// <summary>
    /// The replica may have lost votes or acknowledged entries. It accepts entries, but does not vote, lead or count
    /// towards a quorum.
    /// </summary>
    public bool Abstains { get; init; }

    /// <summary>
    /// The replica abstains only because it may have lost the tail of its log, as after a power loss. If the other
    /// voters are not a majority, electing a leader takes all voters.
    /// </summary>
    public bool LacksTail { get; init; }

    /// <summary>
    /// Flushed data was found corrupt or missing at run time. The replica abstains until it is reopened, which
    /// truncates the log before the corruption, and has been re-replicated from a leader.
    /// </summary>
    public bool IsDamaged { get; init; }

    /// <summary>The replica is installing a snapshot or checkpoint, which takes effect when it is reopened.</summary>
    public bool BeginsAnew { get; init; }

    /// <summary>The caller that started the replica must stop and restart it.</summary>
    public bool MustReopen => IsDamaged || BeginsAnew;

    /// <summary>The checkpoint was lost: the replica votes, but cannot lead until it has its state again.</summary>
    public bool LacksState { get; init; }

    /// <summary>The disk refuses appends.</summary>
    public bool IsStorageFull { get; init; }

    /// <summary>The effective voters and learners, committed or not. Null before the replica has started.</summary>
    public Configuration? Configuration { get; init; }

    /// <summary>Whether this replica knows that configuration to be committed.</summary>
    public bool IsConfigurationCommitted { get; init; }

    public bool IsLeader => Role == RaftRole.Leader;

    public bool Equals(ReplicaStatus? other) =>
        other is not null && Role == other.Role && Term == other.Term && Leader == other.Leader
        && IsLeaderReady == other.IsLeaderReady && Abstains == other.Abstains && IsDamaged == other.IsDamaged
        && BeginsAnew == other.BeginsAnew && LacksTail == other.LacksTail && LacksState == other.LacksState
        && IsStorageFull == other.IsStorageFull && InSync.SequenceEqual(other.InSync)
        && IsConfigurationCommitted == other.IsConfigurationCommitted && Equals(Configuration, other.Configuration);

    public override int GetHashCode() => Term.Value;
}
