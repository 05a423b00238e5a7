using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// The servers that a leader replicates to: the members of the current configuration, and removed members until they
/// have the entry that removes them.
/// </summary>
internal sealed class Followers
{
    private readonly RaftCore _core;
    private FollowerProgress[] _all;

    public Followers(RaftCore core, LogIndex next)
    {
        _core = core;
        _all = [];
        Rebuild(next, voterCaughtUpAt: core.Now);
    }

    public ReadOnlySpan<FollowerProgress> All => _all;

    public bool AreAllReplicating => Array.TrueForAll(_all, static each => each.State == ProgressState.Replicate);

    public bool AreAllAsleep => Array.TrueForAll(_all, static each => each.Sleep == SleepState.Asleep);

    /// <summary>The followers that are not in the current configuration. Usually empty.</summary>
    public FollowerProgress[] Leaving { get; private set; } = [];

    public FollowerProgress? Find(BrokerId peer)
    {
        foreach (FollowerProgress follower in _all)
        {
            if (follower.Peer == peer)
                return follower;
        }

        return null;
    }

    /// <summary>
    /// Returns a replicating voter (of C_new, if joint) with the highest match index, or null if there is none.
    /// </summary>
    public BrokerId? BestSuccessor()
    {
        FollowerProgress[] eligible = Array.FindAll(
            _all, each => each.State == ProgressState.Replicate && _core.Configuration.Voters.Contains(each.Peer));
        if (eligible.Length == 0)
            return null;

        LogIndex highest = eligible.Max(each => each.Match);
        BrokerId[] best = [.. eligible.Where(each => each.Match == highest).Select(each => each.Peer)];
        return _core.ChooseSuccessor?.Invoke(best) is { } chosen && best.Contains(chosen) ? chosen : best[0];
    }

    /// <summary>Whether an abstaining follower's barrier entry is still to be appended.</summary>
    public bool NeedsBarrier(LogIndex next)
    {
        foreach (FollowerProgress follower in _all)
        {
            if (follower.Abstains && follower.BarrierIndex >= next)
                return true;
        }

        return false;
    }

    /// <summary>
    /// Applies a configuration change. Existing members keep their progress, and new ones start as not caught up.
    /// </summary>
    public void Refresh() => Rebuild(_core.Log.LastIndex + 1, FollowerProgress.Never);

    public void Remove(FollowerProgress leaving)
    {
        _all = Array.FindAll(_all, follower => follower != leaving);
        Leaving = Array.FindAll(Leaving, follower => follower != leaving);
    }

    // A removed member that is added again may have deleted its log meanwhile, so its old progress is discarded.
    private FollowerProgress? Retained(BrokerId peer) =>
        Find(peer) is { } known && !(Leaving.Contains(known) && _core.Configuration.Members.Contains(peer))
            ? known
            : null;

    private void Rebuild(LogIndex next, long voterCaughtUpAt)
    {
        Configuration configuration = _core.Configuration;
        _all = [.. from peer in _core.Configurations.Members
                   where peer != _core.Self
                   let caughtUpAt = configuration.IsVoter(peer) ? voterCaughtUpAt : FollowerProgress.Never
                   select Retained(peer) ?? new FollowerProgress(peer, next, _core.Now, caughtUpAt, _core.Options)];
        Leaving = Array.FindAll(_all, follower => !configuration.Members.Contains(follower.Peer));
    }
}
