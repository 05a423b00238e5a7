using Broker.Model;

namespace Broker.Raft;

// Raft assumes that a server never loses persistent state (§3.8). A replica that may have lost some abstains until a
// leader has repaired it. See docs/design/durability.md.
internal sealed partial class RaftCore
{
    /// <summary>Set by <see cref="Quarantine"/> and never cleared. Implies <see cref="Abstains"/>.</summary>
    private bool _isQuarantined;

    /// <summary>Pending value of <see cref="Ready.Readmitted"/>.</summary>
    private bool _readmitted;

    /// <summary>Whether the only possible loss at startup was the tail of the log.</summary>
    private bool _lacksTailOnly;

    /// <summary>An upper bound on the term and index of any entry in the lost tail. Null in a relaxed group.</summary>
    private (Term Term, LogIndex Index)? _tailBound;

    /// <summary>
    /// Whether this replica may have lost entries that it acknowledged, or a vote. It still accepts entries, but until
    /// it is readmitted it does not vote, campaign or count towards a commit. <see cref="IsLastResort"/> is the
    /// exception.
    /// </summary>
    public bool Abstains { get; private set; }

    /// <summary>
    /// A random, nonzero id of the latest abstention. It keeps a delayed readmission for an earlier abstention from
    /// ending this one.
    /// </summary>
    internal long Abstention { get; private set; }

    /// <summary>Whether the replica may have lost a vote, and not only entries.</summary>
    internal bool HasForgottenVotes { get; private set; }

    /// <summary>
    /// Whether the replica abstains only because a crash may have cost it the tail of its log. Such a replica still
    /// votes and campaigns, so that a group without a non-abstaining majority can elect a leader unanimously.
    /// </summary>
    public bool IsLastResort => Abstains && _lacksTailOnly && !_isQuarantined;

    /// <summary>
    /// Whether an entry that this replica committed conflicts with the leader's log. This happens only in a relaxed
    /// group, after all voters lost that entry. The replica must install a snapshot from the leader.
    /// </summary>
    public bool IsContradicted { get; private set; }

    /// <summary>
    /// Whether this replica leads by a unanimous election, because too many voters may have lost their log tails to
    /// form a majority. Any acknowledged entry after the end of its log at that election is lost.
    /// </summary>
    public bool WasElectedByAll => _role is Leader { WasElectedByAll: true };

    /// <summary>Whether the group acknowledges unflushed records; see <see cref="RaftStart.IsRelaxed"/>.</summary>
    public bool IsRelaxed { get; }

    /// <summary>
    /// Whether the candidate's log is at least as up-to-date (§3.6.1) as this log could have been before it lost its
    /// tail.
    /// </summary>
    internal bool IsLostTailCoveredBy(in RaftMessage request) => IsLastResort && _tailBound is { } bound
        && (request.PrevTerm > bound.Term || (request.PrevTerm == bound.Term && request.PrevIndex >= bound.Index));

    /// <summary>
    /// Reports that the local disk has lost or corrupted flushed entries. The replica abstains, and a leader steps down
    /// in favor of its most up-to-date follower. This lasts for the life of this core, because its log view still shows
    /// the lost entries. Only a new core, started from the surviving entries, can catch up and be readmitted.
    /// </summary>
    public void Quarantine()
    {
        if (_isQuarantined)
            return;

        _isQuarantined = true;
        Abstain();
        Wake();
        _role.Quarantined();
    }

    internal void Readmit()
    {
        if (_isQuarantined)
            return;

        Abstains = false;
        _readmitted = true;
    }

    /// <summary>
    /// Records a vote for the current leader, unless a vote is recorded already. An abstaining replica may have voted
    /// in this term and lost the record, so it must not grant another vote in it.
    /// </summary>
    internal void RecordVoteFor(BrokerId leader)
    {
        if (_outbox.Hard.VotedFor == BrokerId.None)
            _outbox.Change(_outbox.Hard with { VotedFor = leader });
    }

    internal void Contradicted(LogIndex at)
    {
        IsContradicted = true;
        RequestSnapshot(at);
    }

    private void BeginAbstaining(in RaftStart start)
    {
        HasForgottenVotes = start.HasForgottenVotes;
        if (!start.IsRelaxed)
            _tailBound = (start.Hard.Term, start.TailBound ?? new LogIndex(long.MaxValue));
        bool lacksMore = start.Abstains || start.HasForgottenVotes;
        _lacksTailOnly = start.MayHaveLostTail && !lacksMore;
        if (lacksMore || start.MayHaveLostTail)
            Abstain();
    }

    private void Abstain()
    {
        Abstains = true;
        Abstention = _random.NextInt64(1, long.MaxValue);
    }
}
