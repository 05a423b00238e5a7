using Broker.Model;
using Broker.Raft;

namespace Broker.Replication;

/// <summary>
/// Keeps a group's leadership off the brokers that are slow or whose disks hang, as long as the other voters can elect
/// a leader without them. Nothing here needs the local disk. OWNER only.
/// </summary>
internal sealed class LeaderAvoidance(
    RaftCore core, GroupContext context, Successors successors, LeaderlessTime leaderless, PeerHeartbeats beats,
    Random random)
{
    private const int MaxBackoffShift = 6;

    /// <summary>The transfers that a slow leader attempts, and the election timeouts that they take.</summary>
    private const int SlowAttempts = 2;
    private const int SlowTimeouts = (1 << SlowAttempts) - 1;

    private int _attempts;
    private long _nextAttempt;

    /// <summary>A slow leader that is elected again may be the only candidate, so it is replaced only once.</summary>
    private bool _hasReplaced;
    private long? _replaceAt;

    /// <summary>Whether this replica is trying to move the leadership, and so must not hibernate.</summary>
    public bool IsLeaving => _attempts > 0 || _replaceAt is not null;

    private int ElectionTicks => context.Options.Raft.ElectionTicks;

    /// <summary>A group that stays without a leader may have no other candidate.</summary>
    public bool DeclinesLeadership() => IsAvoided(core.Self) && !leaderless.IsLong;

    public void Tick()
    {
        if (!IsAvoided(core.Self) || core.Role != RaftRole.Leader)
            (_attempts, _nextAttempt) = (0, 0);
        else if (core.Now >= _nextAttempt && core.TransferTarget == BrokerId.None)
            TryLeave();

        if (context.SlowLeaders.Length == 0)
            (_hasReplaced, _replaceAt) = (false, null);
        else if (!_hasReplaced)
            ReplaceSlowLeader();
    }

    // A follower keeps hearing a slow leader for as long as the backlog of its appends lasts.
    private void ReplaceSlowLeader()
    {
        if (core.Role != RaftRole.Follower || !context.SlowLeaders.Contains(core.Leader) || IsAvoided(core.Self)
            || core.Configuration.ReachedByMajority(voter => IsFit(voter) ? 1 : 0) == 0)
        {
            _replaceAt = null;
            return;
        }

        _replaceAt ??= core.Now + (SlowTimeouts * ElectionTicks) + random.Next(2 * ElectionTicks);
        if (core.Now < _replaceAt)
            return;
        (_hasReplaced, _replaceAt) = (true, null);
        core.ReplaceLeader();
    }

    private bool IsFit(BrokerId voter) => !IsAvoided(voter) && (voter == core.Self || beats.IsHeard(voter));

    private void TryLeave()
    {
        BrokerId[] candidates = successors.Responsive();
        if (candidates.Length == 0 || core.Configuration.ReachedByMajority(id => successors.CanVote(id) ? 1 : 0) == 0)
        {
            _attempts = 0;
            return;
        }

        // A transfer needs a follower with the whole log, which a leader with hung reads or a slow link cannot send.
        ReplicaProgress best = candidates.Select(peer => core.Progress(peer)!.Value).MaxBy(each => each.Match);
        if ((_attempts > 0 && core.Now - best.AdvancedAt >= 2 * ElectionTicks)
            || (_attempts >= SlowAttempts && context.SlowLeaders.Contains(core.Self)))
        {
            core.StepDown();
            return;
        }

        // Writes pause during a transfer, so attempts become rarer if no follower accepts.
        core.TransferLeadership(successors.NextOf(candidates));
        _nextAttempt = core.Now + (ElectionTicks << Math.Min(_attempts++, MaxBackoffShift));
    }

    private bool IsAvoided(BrokerId broker) => context.AvoidedLeaders.Contains(broker);
}
