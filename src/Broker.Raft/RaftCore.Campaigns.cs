namespace Broker.Raft;

// Starting elections: the transitions to pre-candidate and candidate, and their timing.
public sealed partial class RaftCore
{
    /// <summary>The number of terms that this replica has entered since it last knew a leader.</summary>
    private int _leaderlessTerms;

    /// <summary>The tick at which the failover from a dead leader stops retrying early.</summary>
    private long _failoverEnd;

    /// <summary>Why the latest campaign started. A retry of an undecided election keeps the reason.</summary>
    public CampaignReason LastCampaign { get; private set; }

    /// <summary>
    /// Extra time for an election after two have failed: votes may take longer than the timeout, and every new term
    /// discards those in flight. An isolated replica enters no terms, so a network partition does not raise this.
    /// </summary>
    internal int ElectionBackoffTicks =>
        _leaderlessTerms < 3 ? 0 : Options.ElectionTicks << Math.Min(_leaderlessTerms - 3, 2);

    internal void EndElectionBackoff() => (_leaderlessTerms, _failoverEnd) = (0, 0);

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
        if (forced)
            LastCampaign = CampaignReason.HandedOver;
        _leaderlessTerms++;
        _outbox.Change(new HardState(CurrentTerm.Next(), Self));
        var role = new Candidate(this, forced);
        Enter(role);
        role.Begin();
    }
}
