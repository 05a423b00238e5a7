using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// The leader's side of hibernation. After an idle period it offers sleep in its heartbeats, and it withdraws the offer
/// as soon as there is work. Each offer has its own round number, which followers echo, so an old acceptance from a
/// follower that has woken since does not count. Offline followers are excluded, as long as a majority remains.
/// </summary>
internal sealed class SleepOffer(RaftCore core, Followers followers, ReadRounds rounds)
{
    private long _idleSince = core.Now;
    private readonly Term _term = core.CurrentTerm;
    private readonly LogIndex _termStart = core.Log.LastIndex + 1;

    /// <summary>The round number of the latest offer.</summary>
    private ulong _round;

    /// <summary>Whether any offer was made in this term, so that a follower may be asleep.</summary>
    private bool _wasMade;

    public bool IsActive { get; private set; }

    private int IdleTicks => core.Options.SleepTicks / (core.SleepsEarly && core.Log.LastIndex == _termStart ? 8 : 1);

    public void Withdraw() => IsActive = false;

    public void RestartIdlePeriod() => _idleSince = core.Now;

    /// <summary>Makes or suspends the offer. Returns true once all online followers have accepted it.</summary>
    public bool Advance(bool isIdle)
    {
        // Waiting for a follower counts as idle time, so that a restarted broker's groups sleep as they catch up.
        if (!isIdle || !AreAllCaughtUp())
            IsActive = false;
        else if (!IsActive && core.Now - _idleSince >= IdleTicks)
            Make();

        if (!IsActive || !HaveAllAccepted())
            return false;

        // The clock stops now, and a follower whose process has just ended must keep counting as silent.
        foreach (FollowerProgress follower in followers.All)
            follower.BackdateIfOffline(core.Now - core.Options.ElectionTicks - 1);
        return true;
    }

    /// <summary>Whether the message accepts the active offer. A duplicate need not wake a sleeping leader.</summary>
    public bool IsAcceptedBy(in RaftMessage reply) =>
        IsActive && reply is { Kind: MessageKind.HeartbeatReply, Sleep: true } && reply.ReadRound == _round
        && reply.Term == core.CurrentTerm;

    /// <summary>Called on waking. The online followers' brokers were alive until now, so they count as heard.</summary>
    public void MarkAllHeard()
    {
        foreach (FollowerProgress follower in followers.All)
            follower.WasHeard(core.Now);
    }

    /// <summary>Backdates each follower's last response by the silence of its broker.</summary>
    public void ApplySilence(Func<BrokerId, int> silence)
    {
        foreach (FollowerProgress follower in followers.All)
            follower.WasHeard(core.Now - silence(follower.Peer));
    }

    /// <summary>
    /// Notifies the followers that the leader has stepped down, which sleeping ones would not notice.
    /// </summary>
    public void Resign()
    {
        if (!_wasMade)
            return;

        foreach (FollowerProgress follower in followers.All)
            core.SendWake(follower.Peer, _term, resigns: true);
    }

    private void Make()
    {
        IsActive = _wasMade = true;
        _round = rounds.Skip();
    }

    private bool AreAllCaughtUp()
    {
        bool isAnyOffline = false;
        foreach (FollowerProgress follower in followers.All)
        {
            bool isSilent = core.Now - follower.HeardAt > core.Options.ElectionTicks || core.IsGone(follower.Peer);
            follower.IsOffline = isSilent && core.IsOffline(follower.Peer);
            isAnyOffline |= follower.IsOffline;
            bool isCaughtUp = follower is { State: ProgressState.Replicate, Abstains: false }
                && follower.Match == core.Log.LastIndex && core.Now - follower.HeardAt <= core.Options.ElectionTicks;
            if (!isCaughtUp && !follower.IsOffline)
                return false;
        }

        return !isAnyOffline || IsMajorityOnline();
    }

    private bool IsMajorityOnline() =>
        core.Configuration.ReachedByMajority(voter => followers.Find(voter) is { IsOffline: true } ? 0 : 1) > 0;

    private bool HaveAllAccepted()
    {
        foreach (FollowerProgress follower in followers.All)
        {
            if (follower.SleepRound != _round && !follower.IsOffline)
                return false;
        }

        return true;
    }
}
