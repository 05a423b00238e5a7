using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// The receiver's side of RequestVote and pre-vote. It does not consult the configuration, for the sender or for
/// itself: a learner that has not yet seen its promotion may be needed to elect the only viable leader (§4.1, §4.2.2).
/// The candidate's configuration decides whose votes count.
/// </summary>
internal sealed class Elector(RaftCore core, Outbox outbox)
{
    /// <summary>
    /// Whether the request would disrupt a leader that this replica still hears from (§4.2.3). It does not if the
    /// leader initiated it by a transfer (§3.10), or is itself the candidate, which means that it no longer leads.
    /// </summary>
    public bool IsDisruptive(in RaftMessage request) =>
        !request.Forced && core.HearsLeader && request.From != core.Leader;

    /// <summary>An abstaining replica votes only if it lost at most its log tail; see <see cref="Ballot"/>.</summary>
    private bool MayVote => !core.Abstains || core.IsLastResort;

    /// <summary>
    /// Responds to a pre-vote (§9.6), and returns true if it was granted. A grant or an abstention carries the proposed
    /// term, and any other rejection the current term. If the proposed term is not newer than the current one, the
    /// response reports no abstention: the requester must adopt the current term and propose the next.
    /// </summary>
    public bool HandlePreVote(in RaftMessage request)
    {
        Term term = core.CurrentTerm;
        bool isNew = request.Term > term;
        bool granted = isNew && MayVote && !IsDisruptive(request) && IsUpToDate(request);
        core.Send(new RaftMessage
        {
            Kind = MessageKind.PreVoteReply,
            To = request.From,
            Term = granted || (core.Abstains && isNew) ? request.Term : term,
            Rejected = !granted,
            Abstains = AbstainsFrom(request, granted) && isNew,
            LacksTailOnly = core.IsLastResort,
        });
        return granted;
    }

    /// <summary>Responds to RequestVote (§3.4), and returns true if the vote was granted.</summary>
    public bool HandleVote(in RaftMessage request)
    {
        HardState hard = outbox.Hard;
        bool free = hard.VotedFor == BrokerId.None || hard.VotedFor == request.From;
        bool granted = free && MayVote && IsUpToDate(request);
        if (granted && hard.VotedFor == BrokerId.None)
            outbox.Change(hard with { VotedFor = request.From });

        core.Send(new RaftMessage
        {
            Kind = MessageKind.VoteReply,
            To = request.From,
            Term = hard.Term,
            Rejected = !granted,
            Abstains = AbstainsFrom(request, granted),
            LacksTailOnly = core.IsLastResort,
        });
        return granted;
    }

    /// <summary>
    /// The election restriction (§3.6.1): whether the candidate's log is at least as up-to-date as the local log. The
    /// comparison includes unflushed entries. They were never acknowledged, so this is stricter than safety requires.
    /// </summary>
    public bool IsUpToDate(in RaftMessage request)
    {
        ILogView log = core.Log;
        return request.PrevTerm > log.LastTerm
            || (request.PrevTerm == log.LastTerm && request.PrevIndex >= log.LastIndex);
    }

    /// <summary>A vote that the replica would also have granted with its lost tail counts in full.</summary>
    private bool AbstainsFrom(in RaftMessage request, bool granted) =>
        core.Abstains && !(granted && core.IsLostTailCoveredBy(request));
}
