using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// The leader's side of hibernation: decides which followers are <see cref="FollowerProgress.IsQuiet"/>. See
/// RaftCore.Sleep.cs for the rules.
/// </summary>
internal sealed class QuietFollowers(RaftCore core, Followers followers, ReadRounds rounds)
{
    private readonly Term _term = core.CurrentTerm;
    private long _idleSince = core.Now;

    /// <summary>Whether a follower may have come to rely on this leader in its term.</summary>
    private bool _mayBeReliedOn;

    /// <summary>The leader has work for its followers, so they get heartbeats again.</summary>
    public void Interrupt()
    {
        _idleSince = core.Now;
        ResumeAll();
    }

    public void ResumeAll()
    {
        foreach (FollowerProgress follower in followers.All)
            follower.ResumeHeartbeats();
    }

    /// <summary>Call on every tick. The heartbeats of a quiet follower's broker count as its responses.</summary>
    public void PresumeHeard()
    {
        foreach (FollowerProgress follower in followers.All)
        {
            if (follower.IsQuiet)
                follower.PresumeHeard(core.Now);
        }
    }

    /// <summary>Call on every tick of an idle leader. Returns true if no follower needs further ticks.</summary>
    public bool Advance()
    {
        if (core.Now - _idleSince < (core.SleepsEarly ? 1 : core.Options.SleepTicks))
            return false;

        (bool isAnyActive, bool isAnyOffline) = (false, false);
        foreach (FollowerProgress follower in followers.All)
        {
            bool isSilent = core.Now - follower.HeardAt > core.Options.ElectionTicks || core.IsGone(follower.Peer);
            follower.IsOffline = !follower.IsQuiet && isSilent && core.IsOffline(follower.Peer);
            if (follower.IsOffline)
                follower.Doubt();
            else if (follower is { IsQuiet: false, OfferRound: 0 } && IsCaughtUp(follower))
                Notify(follower);
            isAnyActive |= !follower.IsQuiet && !follower.IsOffline;
            isAnyOffline |= follower.IsOffline;
        }

        if (isAnyActive || (isAnyOffline && !IsMajorityOnline()))
            return false;

        // The clock may stop now, and a follower whose process has just ended must keep counting as silent.
        foreach (FollowerProgress follower in followers.All)
            follower.BackdateIfOffline(core.Now - core.Options.ElectionTicks - 1);
        return true;
    }

    /// <summary>Notifies the followers that the leader has stepped down, which quiet ones would not notice.</summary>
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
            follower.OfferRound = rounds.Skip();
        else
            follower.BecomeQuiet(core.Now);

        core.Send(new RaftMessage
        {
            Kind = MessageKind.Heartbeat,
            To = follower.Peer,
            Term = core.CurrentTerm,
            Commit = core.CommitIndex,
            ReadRound = follower.OfferRound,
            Sleep = true,
        });
    }

    private bool IsMajorityOnline() =>
        core.Configuration.ReachedByMajority(voter => followers.Find(voter) is { IsOffline: true } ? 0 : 1) > 0;
}
