using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// A request to append to a group's log. The group's owner calls its methods, which must not block. Ownership returns
/// to the creator after <see cref="ProposalStep.Done"/>, <see cref="Completed"/> or <see cref="Failed"/>.
/// </summary>
internal abstract class Proposal
{
    /// <summary>How many replicas must flush the entry (min.insync.replicas). A quorum is always required.</summary>
    public abstract int RequiredReplicas { get; }

    /// <summary>The leader's own flush is enough (acks=1), so the entry may be lost with the leader.</summary>
    public virtual bool LeaderOnly => false;

    /// <summary>If false, the proposal is appended even while the disk is too full for records.</summary>
    public virtual bool TakesRoomOfRecords => true;

    /// <summary>
    /// It records a consumer's or transaction's progress, and may use a share of the reserve on a full disk. When that
    /// is used up, it fails if <see cref="TakesRoomOfRecords"/>, and otherwise waits for disk space.
    /// </summary>
    public virtual bool IsProgress => false;

    /// <summary>Its size in memory, which counts against the group's limit until it has an outcome.</summary>
    public abstract int Bytes { get; }

    /// <summary>Called at append time, to check and stamp everything that depends on the log end.</summary>
    protected internal abstract ProposalStep Prepare(in AppendPoint point);

    /// <summary>
    /// The entry at <paramref name="index"/> is committed and flushed on the required replicas or, with
    /// <see cref="LeaderOnly"/>, flushed locally.
    /// </summary>
    protected internal abstract void Completed(LogIndex index);

    protected internal abstract void Failed(ProposalFailure failure);
}
