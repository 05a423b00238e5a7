using Broker.Model;

namespace Broker.Raft;

/// <summary>The leader's side of hibernation: decides each follower's <see cref="SleepState"/>.</summary>
internal sealed class SleepingFollowers(RaftCore core, Followers followers, ReadRounds rounds)
{
    private readonly Term _term = core.CurrentTerm;
    private long _idleSince = core.Now;

    /// <summary>Whether a follower may have come to rely on this leader in its term.</summary>
    private bool _mayBeReliedOn;

    /// <summary>The leader has work for its followers, so they get heartbeats again.</summary>
    public void WakeForWork()
    {
        _idleSince = core.Now;
        WakeAll();
    }

    public void WakeAll()
    {
        foreach (FollowerProgress follower in followers.All)
            follower.Wake();
    }

    /// <summary>Call on every tick. The heartbeats of a sleeping follower's broker count as its responses.</summary>
    public void PresumeHeard()
    {
        foreach (FollowerProgress follower in followers.All)
        {
            if (follower.Sleep == SleepState.Asleep)
                follower.PresumeHeard(core.Now);
        }
    }

    /// <summary>Call on every tick of an idle leader. Returns true if no follower needs further ticks.</summary>
    public bool Advance()
    {
        if (core.Now - _idleSince < (core.SleepsEarly ? 1 : core.Options.SleepTicks))
            return false;

        (bool isAnyAwake, bool isAnyOffline) = (false, false);
        foreach (FollowerProgress follower in followers.All)
        {
            bool isSilent = core.Now - follower.HeardAt > core.Options.ElectionTicks || core.IsGone(follower.Peer);
            follower.SetOffline(follower.Sleep != SleepState.Asleep && isSilent && core.IsOffline(follower.Peer));
            if (follower.Sleep == SleepState.Awake && IsCaughtUp(follower))
                Notify(follower);
            isAnyAwake |= follower.Sleep is SleepState.Awake or SleepState.Offered;
            isAnyOffline |= follower.Sleep == SleepState.Offline;
        }

        if (isAnyAwake || (isAnyOffline && !IsMajorityOnline()))
            return false;

        // The clock may stop now, and a follower whose process has just ended must keep counting as silent.
        foreach (FollowerProgress follower in followers.All)
            follower.BackdateIfOffline(core.Now - core.Options.ElectionTicks - 1);
        return true;
    }

    /// <summary>Notifies the followers that the leader has stepped down, which sleeping ones would miss.</summary>
    public void Resign()
    {
        if (!_mayBeReliedOn)
            return;

        foreach (FollowerProgress follower in followers.All)
            core.SendResignation(follower.Peer, _term);
    }

    // The owner reports each silence once, so nothing may start to rely on a broker that is silent already.
    private bool IsCaughtUp(FollowerProgress follower) =>
        follower is { State: ProgressState.Replicate, Abstains: false }
        && follower.Match == core.Log.LastIndex && core.Now - follower.HeardAt <= core.Options.ElectionTicks
        && !core.IsOffline(follower.Peer);

    private void Notify(FollowerProgress follower)
    {
        _mayBeReliedOn = true;
        if (follower.MustAccept)
            follower.OfferSleep(rounds.Skip());
        else
            follower.FallAsleep(core.Now);

        core.Send(new RaftMessage
        {
            Kind = MessageKind.Heartbeat,
            To = follower.Peer,
            Term = core.CurrentTerm,
            Commit = core.CommitIndex,
            ReadRound = follower.Sleep == SleepState.Offered ? follower.OfferRound : 0,
            Sleep = true,
        });
    }

    private bool IsMajorityOnline() =>
        core.Configuration.ReachedByMajority(voter => followers.Find(voter)?.Sleep == SleepState.Offline ? 0 : 1) > 0;
}
