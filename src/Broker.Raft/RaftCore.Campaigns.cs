using Broker.Model;

namespace Broker.Raft;

// Starting elections: the transitions to pre-candidate and candidate, and their timing.
internal sealed partial class RaftCore
{
    /// <summary>The candidate and then the voters each flush a vote, possibly after a flush in progress.</summary>
    private const int FlushesPerElection = 4;

    /// <summary>In election timeouts.</summary>
    private const int MaxFlushBackoff = 16;

    /// <summary>The number of terms that this replica has entered since it last knew a leader.</summary>
    private int _leaderlessTerms;

    /// <summary>The tick at which the failover from a dead leader stops retrying early.</summary>
    private long _failoverEnd;

    /// <summary>The ticks that have found the term or vote waiting for its flush, without a break.</summary>
    private int _unflushedTicks;

    /// <summary>The whole ticks that the latest slow flush of a vote took. Zero while a leader is known.</summary>
    private int _voteFlushTicks;

    /// <summary>The lowest term in which this replica campaigns or stays the leader.</summary>
    private Term _minTerm;

    /// <summary>Why the latest campaign started. A retry of an undecided election keeps the reason.</summary>
    public CampaignReason LastCampaign { get; private set; }

    /// <summary>
    /// Extra time for an election on a slow disk, or after two have failed: votes may take longer than the timeout, and
    /// every new term discards those in flight. An isolated replica enters no terms, so a network partition does not
    /// raise this.
    /// </summary>
    internal int ElectionBackoffTicks => Math.Max(
        (int)Math.Min((long)FlushesPerElection * _voteFlushTicks, MaxFlushBackoff * Options.ElectionTicks),
        _leaderlessTerms < 3 ? 0 : Options.ElectionTicks << Math.Min(_leaderlessTerms - 3, 2));

    /// <summary>
    /// Starts an election as if the leader had sent TimeoutNow (§3.10), for a leader that wants to be replaced but
    /// whose messages are delayed.
    /// </summary>
    public void ReplaceLeader()
    {
        Wake();
        if (_role is Follower && MayCampaign && !Abstains)
            BecomeCandidate(forced: true);
    }

    /// <summary>
    /// Makes the next election skip the terms below <paramref name="min"/>, and a leader of such a term start one.
    /// Terms need only increase (§3.3), so the replicas need not agree on this.
    /// </summary>
    public void RequireTerm(Term min)
    {
        _minTerm = min;
        if (CurrentTerm >= min)
            return;

        Wake();
        LeaveLowTerm();
    }

    internal void EndElectionBackoff() => (_leaderlessTerms, _failoverEnd, _voteFlushTicks) = (0, 0, 0);

    internal void BeginFailover() => _failoverEnd = Now + Options.ElectionTicks;

    /// <summary>
    /// Whether to retry an election at this tick. For one election timeout after a leader's process dies, an election
    /// that needs the votes of dead voters is retried at once. Either the vote was split, or a voter had not yet
    /// noticed the failure.
    /// </summary>
    internal bool RetriesEarly(Ballot ballot) => Now < _failoverEnd && ballot.IsLostWithout(IsGone);

    internal void BecomePreCandidate(CampaignReason reason)
    {
        if (!MayCampaign)
            return;

        LastCampaign = reason;
        var role = new PreCandidate(this);
        Enter(role);
        role.Begin();
    }

    internal void BecomeCandidate(bool forced)
    {
        this.CheckCampaign();
        if (forced)
            LastCampaign = CampaignReason.HandedOver;
        _leaderlessTerms++;
        _outbox.Change(new HardState(CurrentTerm < _minTerm ? _minTerm : CurrentTerm.Next(), Self));
        var role = new Candidate(this, forced);
        Enter(role);
        role.Begin();
    }

    /// <summary>The leader's log is the most up-to-date, so it succeeds itself as in a transfer (§3.10).</summary>
    private void LeaveLowTerm()
    {
        if (CurrentTerm >= _minTerm || _role is not Leader { IsReady: true, AcceptsProposals: true }
            || !Configuration.IsVoter(Self))
        {
            return;
        }

        BecomeFollower(CurrentTerm, BrokerId.None);
        BecomeCandidate(forced: true);
    }

    private void TimeVoteFlush()
    {
        _unflushedTicks = _outbox.IsDurable ? 0 : _unflushedTicks + 1;
        if (_unflushedTicks > 1)
            _voteFlushTicks = _unflushedTicks - 1;
    }
}
