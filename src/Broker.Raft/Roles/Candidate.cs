using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// The candidate state: requests votes in a new term (§3.4). Its own vote counts only once it is durable.
/// </summary>
/// <remarks>
/// It becomes the leader when it wins the <see cref="Ballot"/>. It becomes a follower when it loses the ballot, hears
/// from the term's leader, sees a higher term, or its disk fails. It becomes a pre-candidate on an election timeout, or
/// on a split vote during a failover.
/// </remarks>
internal sealed class Candidate(RaftCore core, bool forced) : RoleState(core)
{
    private readonly Ballot _ballot = new(core.Configuration, core.Self, core.IsRelaxed);
    private readonly int _timeout = core.DrawElectionTimeout();
    private int _ticks;

    public override RaftRole Role => RaftRole.Candidate;

    /// <summary>Sends RequestVote. The outbox holds the requests until the new term and vote are durable.</summary>
    public void Begin()
    {
        foreach (BrokerId voter in Core.Configuration.AllVoters)
        {
            if (voter != Core.Self)
                Core.Send(Request(voter));
        }
    }

    public override void HardStatePersisted() => Count(Core.Self, granted: true, Core.Abstains);

    public override void Tick()
    {
        if (++_ticks >= _timeout + Core.ElectionBackoffTicks || Core.RetriesEarly(_ballot))
            Core.BecomePreCandidate(Core.LastCampaign);
    }

    public override LogChange Receive(in RaftMessage message)
    {
        switch (message.Kind)
        {
            case MessageKind.VoteReply:
                _ballot.Record(message);
                Decide();
                return LogChange.None;
            case MessageKind.Append or MessageKind.Heartbeat:
                return Follow(message);
            default:
                return LogChange.None;
        }
    }

    public override void AppendFailed() => Core.BecomeFollower(Core.CurrentTerm, BrokerId.None);

    private RaftMessage Request(BrokerId voter) => new()
    {
        Kind = MessageKind.Vote,
        To = voter,
        Term = Core.CurrentTerm,
        PrevIndex = Core.Log.LastIndex,
        PrevTerm = Core.Log.LastTerm,
        Forced = forced,
    };

    private void Count(BrokerId voter, bool granted, bool abstains)
    {
        _ballot.Record(voter, granted, abstains);
        Decide();
    }

    private void Decide()
    {
        if (_ballot.IsWon)
            Core.BecomeLeader(byAll: !_ballot.IsWonByMajority);
        else if (_ballot.IsLost)
            Core.BecomeFollower(Core.CurrentTerm, BrokerId.None);
    }
}
