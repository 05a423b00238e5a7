using Broker.Model;

namespace Broker.Raft;

/// <summary>The leader's view of one follower. Times are values of <see cref="RaftCore.Now"/>.</summary>
/// <param name="Match">The paper's <c>matchIndex</c>: the last matching entry that the follower has flushed.</param>
/// <param name="HeardAt">When the follower last responded in this term.</param>
/// <param name="CaughtUpAt">
/// The latest time at which the leader's log ended at or before the follower's match index.
/// </param>
/// <param name="Abstains">Whether the follower abstains; see <see cref="RaftCore.Abstains"/>.</param>
/// <param name="Next">The paper's <c>nextIndex</c>: the next entry to send.</param>
internal readonly record struct ReplicaProgress(
    BrokerId Peer, ProgressState State, LogIndex Match, LogIndex Next, long HeardAt, long CaughtUpAt, bool Abstains)
{
    /// <summary>When the follower last flushed new entries, or reported the whole log as flushed.</summary>
    public long AdvancedAt { get; init; }
}
