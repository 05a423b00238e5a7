using Broker.Model;

namespace Broker.Raft;

// The leader's side of readmitting a follower that abstains (docs/design/durability.md).
internal sealed partial class Leader
{
    /// <summary>
    /// Whether the election was unanimous because too many voters may have lost their log tails. This log then has
    /// every committed entry that survives on any voter, but the leader may have no quorum until followers are
    /// readmitted.
    /// </summary>
    public bool WasElectedByAll { get; }

    /// <summary>The tick at which this replica became the leader.</summary>
    private readonly long _electedAt;

    /// <summary>
    /// Returns the index for a no-op barrier entry, if a follower abstains and nothing was appended since the leader
    /// learned of that. Older entries prove nothing about a vote that the follower may have lost.
    /// </summary>
    public LogIndex? OfferBarrier()
    {
        LogIndex next = Core.Log.LastIndex + 1;
        return AcceptsProposals && _followers.NeedsBarrier(next) ? next : null;
    }

    /// <summary>Whether an abstaining follower may be readmitted once it has flushed its barrier entry.</summary>
    /// <remarks>
    /// <para>
    /// In general, every majority must contain a non-abstaining voter that has flushed the barrier. That voter did so
    /// in this term, and from then on rejects any candidate without the barrier. So a candidate of a later term that
    /// got the follower's lost vote has not won, and cannot win.
    /// </para>
    /// <para>
    /// A follower that lost only its log tail need not wait for that if the election was unanimous. It was never
    /// counted for an entry after the barrier, and every surviving earlier entry that it was counted for is in this
    /// log. The same holds for every leader of a group that is not relaxed.
    /// </para>
    /// </remarks>
    private bool MayReadmitAtBarrier(FollowerProgress follower) =>
        follower.Abstains && follower.BarrierIndex >= _termStart
        && (((WasElectedByAll || !Core.IsRelaxed) && follower.LacksTailOnly)
            || Core.Configuration.ReachedByBlocking(_flushed) >= follower.BarrierIndex.Value);

    /// <summary>
    /// Whether the leader must step down because its voters lost power after electing it. They abstain until an entry
    /// of this term is committed, which is impossible without them, so the group needs a unanimous election. This does
    /// not apply if the other voters are enough to readmit them.
    /// </summary>
    private bool CannotCommitInTerm() =>
        !IsReady && !WasElectedByAll && Core.Now - _electedAt > 2 * Core.Options.ElectionTicks
        && Core.Configuration.ReachedByBlocking(voter => Find(voter) is { LacksTailOnly: true } ? 0 : 1) == 0;
}
