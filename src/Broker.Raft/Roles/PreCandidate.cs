using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// The pre-vote phase (§9.6): checks whether this replica could win an election, without incrementing its term.
/// </summary>
/// <remarks>
/// It becomes a candidate when it wins the <see cref="Ballot"/>. It becomes a follower when it loses the ballot, hears
/// from the term's leader, votes for another candidate, yields to a better pre-candidate, sees a higher term, or its
/// disk fails. It restarts on an election timeout, or on a pre-vote request from a worse pre-candidate.
/// </remarks>
internal sealed class PreCandidate(RaftCore core) : RoleState(core)
{
    private readonly Ballot _ballot = new(core.Configuration, core.Self, core.IsRelaxed);
    private readonly int _timeout = core.DrawElectionTimeout();
    private int _ticks;

    public override RaftRole Role => RaftRole.PreCandidate;

    public void Begin()
    {
        foreach (BrokerId voter in Core.Configuration.AllVoters)
        {
            if (voter != Core.Self)
                Core.Send(Request(voter));
        }

        Count(Core.Self, granted: true, Core.Abstains);
    }

    public override void Tick()
    {
        if (++_ticks >= _timeout || Core.RetriesEarly(_ballot))
            Core.BecomePreCandidate(Core.LastCampaign);
    }

    public override LogChange Receive(in RaftMessage message)
    {
        switch (message.Kind)
        {
            case MessageKind.PreVoteReply when message.Rejected || message.Term == Core.CurrentTerm.Next():
                _ballot.Record(message);
                Decide();
                return LogChange.None;
            case MessageKind.Append or MessageKind.Heartbeat or MessageKind.TimeoutNow:
                return Follow(message);
            default:
                return LogChange.None;
        }
    }

    public override void AppendFailed() => Core.BecomeFollower(Core.CurrentTerm, BrokerId.None);

    public override void VoteGranted() => Core.BecomeFollower(Core.CurrentTerm, BrokerId.None);

    /// <summary>
    /// The requester rejected this replica's pre-vote while it still followed the leader. If this replica wins their
    /// tie, it restarts its pre-vote before it responds, so that the requester yields. Otherwise the last broker to
    /// notice a failure would win every group.
    /// </summary>
    public override void PreVoteRequested(in RaftMessage request)
    {
        if (request.Term == Core.CurrentTerm.Next() && _ballot.WasRejectedBy(request.From) && WinsTie(request))
            Core.BecomePreCandidate(Core.LastCampaign);
    }

    /// <summary>
    /// Two simultaneous candidates would split the vote, so one pre-candidate yields: the one with the less up-to-date
    /// log or, if the logs are equal, with the id that the group does not prefer. Any outcome is safe, and costs at
    /// most one election timeout.
    /// </summary>
    public override void PreVoteGranted(in RaftMessage request)
    {
        if (!WinsTie(request))
            Core.BecomeFollower(Core.CurrentTerm, BrokerId.None);
    }

    /// <summary>
    /// The requester has lost the leader too. It may have rejected this replica's pre-vote while it still heard the
    /// leader, and would grant it now, so the pre-vote restarts.
    /// </summary>
    public override void PreVoteOutranked() => Core.BecomePreCandidate(Core.LastCampaign);

    private bool WinsTie(in RaftMessage request) =>
        request.PrevTerm == Core.Log.LastTerm && request.PrevIndex == Core.Log.LastIndex
        && (Core.PrefersHigherId() ? Core.Self > request.From : Core.Self < request.From);

    private RaftMessage Request(BrokerId voter) => new()
    {
        Kind = MessageKind.PreVote,
        To = voter,
        Term = Core.CurrentTerm.Next(),
        PrevIndex = Core.Log.LastIndex,
        PrevTerm = Core.Log.LastTerm,
    };

    private void Count(BrokerId voter, bool granted, bool abstains)
    {
        _ballot.Record(voter, granted, abstains);
        Decide();
    }

    private void Decide()
    {
        if (_ballot.IsWon)
            Core.BecomeCandidate(forced: false);
        else if (_ballot.IsLost)
            Core.BecomeFollower(Core.CurrentTerm, BrokerId.None);
    }
}
