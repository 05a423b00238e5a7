using Broker.Model;

namespace Broker.Raft;

/// <summary>The follower state (§3.3), which learners use too.</summary>
/// <remarks>
/// It becomes a pre-candidate on an election timeout, when the leader's process ends, on
/// <see cref="RaftCore.Campaign"/>, or when it has lost the leader and a replica with a less up-to-date log requests a
/// pre-vote. It becomes a candidate on TimeoutNow. A higher term replaces it with a new follower.
/// </remarks>
internal sealed class Follower : RoleState
{
    /// <summary>
    /// The leader of the current term, or <see cref="BrokerId.None"/> if it is unknown or presumed lost.
    /// </summary>
    private BrokerId _leader;

    /// <summary>The election timer: ticks since the last message from the leader, granted vote or campaign.</summary>
    private int _silentTicks;

    /// <summary>The randomized election timeout (§3.4), or a shorter delay after the leader's process ended.</summary>
    private int _timeout;

    /// <summary>Whether the last known leader's process ended. Only selects the <see cref="CampaignReason"/>.</summary>
    private bool _leaderIsGone;

    /// <summary>
    /// The log matches the log of this term's leader up to this index, as the consistency check has shown in this term.
    /// Acknowledgements and updates of the commit index never exceed it, even if the log is longer.
    /// </summary>
    private LogIndex _verified = LogIndex.Zero;

    /// <summary>The highest commit index received from this term's leader.</summary>
    private LogIndex _leaderCommit = LogIndex.Zero;

    /// <summary>The barrier index from this term's leader, if any. Flushing that entry ends the abstention.</summary>
    private LogIndex? _barrierIndex;

    /// <summary>Whether accepted entries await a flush. They are acknowledged when it completes.</summary>
    private bool _ackPending;

    /// <summary>The round of a sleep offer, or 0 for a sleep notice, until the next tick has considered it.</summary>
    private ulong? _offer;

    /// <summary>Whether the heartbeats of the leader's broker replace the election timer.</summary>
    private bool _relies;

    public Follower(RaftCore core, BrokerId leader)
        : base(core)
    {
        _leader = leader;
        _timeout = core.DrawElectionTimeout();
    }

    public override RaftRole Role => RaftRole.Follower;

    public override BrokerId KnownLeader => _leader;

    public override bool HearsLeader => _leader != BrokerId.None && !HasTimedOut(Core.Options.ElectionTicks);

    // Until it has an entry of the current term, the follower may lack entries that an earlier leader committed.
    public CatchUpProgress? CatchUp => LogIndex.Min(_verified, Core.PersistedIndex) is var persisted
        && persisted > LogIndex.Zero && Core.Log.TermOf(persisted) == Core.CurrentTerm
            ? new CatchUpProgress(persisted, _leaderCommit)
            : null;

    /// <summary>Whether the leader sends no heartbeats, as far as this replica knows.</summary>
    private bool IsPresumedAsleep => _relies || _offer == 0;

    /// <summary>Whether the leader may regard this replica as caught up, and have sent it a sleep notice.</summary>
    private bool ExpectsNotice =>
        Core.MayHibernate && _verified == Core.Log.LastIndex && Core.PersistedIndex == _verified;

    public override void Tick()
    {
        if (_relies)
            return;

        _silentTicks++;
        if (_silentTicks == Math.Max(Core.Options.ElectionTicks / 2, Core.Options.HeartbeatTicks + 1) && ExpectsNotice)
            RequestHeartbeats();
        if (HasTimedOut(_timeout))
            Campaign();
    }

    public override LogChange Receive(in RaftMessage message)
    {
        switch (message.Kind)
        {
            case MessageKind.Append:
                HeardFrom(message.From);
                return HandleAppend(message);
            case MessageKind.Heartbeat:
                HandleHeartbeat(message);
                return LogChange.None;
            case MessageKind.Wake when message.Rejected && message.From == _leader:
                ForgetLeader();
                return LogChange.None;
            case MessageKind.BeginAnew:
                HeardFrom(message.From);
                HandleSnapshotNotice(message);
                return LogChange.None;
            case MessageKind.TimeoutNow when Core.MayCampaign && !Core.Abstains:
                Core.BecomeCandidate(forced: true);
                return LogChange.None;
            default:
                return LogChange.None;
        }
    }

    public override void Persisted()
    {
        if (_ackPending && _leader != BrokerId.None)
        {
            Acknowledge();
            _ackPending = Core.PersistedIndex < _verified;
        }

        ReadmitIfCaughtUp();
    }

    public override void HardStatePersisted() => ReadmitIfCaughtUp();

    public override void VoteGranted() => _silentTicks = 0;

    /// <summary>
    /// If this replica has lost the leader too, it campaigns without waiting for its timeout, since its log is more
    /// up-to-date than the requester's.
    /// </summary>
    public override void PreVoteOutranked()
    {
        if (!HearsLeader)
            Campaign();
    }

    /// <summary>
    /// Forgets a dead leader, so that votes are no longer withheld for its sake (§4.2.3), and starts an election.
    /// </summary>
    public override void PeerGone(BrokerId peer)
    {
        if (peer != _leader)
            return;

        ForgetLeader();
        _leaderIsGone = true;
        Core.BeginFailover();
        _silentTicks = 0;
        _timeout = Core.DrawPeerGoneDelay();
        if (_timeout == 0)
        {
            _timeout = Core.DrawElectionTimeout();
            Core.BecomePreCandidate(CampaignReason.ProcessGone);
        }
    }

    public override bool TrySleep(bool isIdle)
    {
        LogIndex end = Core.Log.LastIndex;
        if (!isIdle)
        {
            Wake();
        }
        else if (_offer is { } round && !_relies)
        {
            // The owner reports each silence once, so nothing may start to rely on a broker that is silent already.
            _relies = HearsLeader && !Core.IsOffline(_leader) && _verified == end && _leaderCommit == end;
            if (!_relies)
                Wake();
            else if (round != 0)
                Respond(round);
        }

        if (_relies)
            (_offer, _silentTicks) = (null, 0);
        return _relies;
    }

    /// <summary>
    /// A leader that requests votes has stepped down, or has lost its state. One that another replica is replacing must
    /// learn of the new term, which only the response to a heartbeat shows it.
    /// </summary>
    public override void Receiving(in RaftMessage message)
    {
        if (message.Kind == MessageKind.PreVote
            ? message.From == _leader
            : message.From != _leader && message.Term > Core.CurrentTerm)
        {
            Wake();
        }
    }

    public override void Wake()
    {
        if (IsPresumedAsleep)
            RequestHeartbeats();
        (_relies, _offer) = (false, null);
    }

    public override void ApplySilence(Func<BrokerId, int> silence)
    {
        if (IsPresumedAsleep)
            _silentTicks = Math.Max(_silentTicks, silence(_leader));
    }

    public void RequestHeartbeats()
    {
        if (_leader != BrokerId.None)
            Core.Send(new RaftMessage { Kind = MessageKind.Wake, To = _leader, Term = Core.CurrentTerm });
    }

    private bool HasTimedOut(int timeout) => _silentTicks >= timeout
        && _silentTicks - timeout >= (_leader == BrokerId.None ? Core.ElectionBackoffTicks : Core.GraceTicks(_leader));

    private void HeardFrom(BrokerId leader)
    {
        Core.EndElectionBackoff();
        if (_leader != leader)
        {
            if (_leader != BrokerId.None)
                throw new RaftInvariantException($"Term {Core.CurrentTerm} has two leaders: {_leader} and {leader}.");

            _leader = leader;
            _leaderIsGone = false;
            Core.LeaderChanged();
        }

        if (Core.Abstains)
            Core.RecordVoteFor(leader);
        (_silentTicks, _relies, _offer) = (0, false, null);
        _timeout = Math.Max(_timeout, Core.Options.ElectionTicks);
    }

    private void Campaign()
    {
        _silentTicks = 0;
        _timeout = Core.DrawElectionTimeout();
        ForgetLeader();
        Core.BecomePreCandidate(_leaderIsGone ? CampaignReason.ProcessGone : CampaignReason.Silence);
    }

    private void ForgetLeader()
    {
        if (_leader == BrokerId.None)
            return;

        (_leader, _relies, _offer) = (BrokerId.None, false, null);
        Core.LeaderChanged();
    }

    private LogChange HandleAppend(in RaftMessage append)
    {
        if (Core.IsRelaxed && ContradictsCommitted(append))
        {
            Core.Contradicted(append.PrevIndex);
            return LogChange.None;
        }

        if (!MatchesBefore(append))
        {
            Reject(append);
            return LogChange.None;
        }

        // Only a replica that voted with a rolled-back disk can cause this. Appending would mix the two histories.
        if (!Core.IsRelaxed && append.PrevIndex < Core.CommitIndex && ContradictsCommitted(append))
        {
            throw new RaftInvariantException(
                $"Leader {append.From} sent entries of term {append.EntriesTerm} after index {append.PrevIndex}, which "
                + "conflict with committed entries.");
        }

        LogChange change = Compare(append);
        if (change.TruncateFrom is { } from)
            Core.Truncating(from);

        _verified = LogIndex.Max(_verified, append.LastIndex);
        if (Core.PersistedIndex >= append.LastIndex)
            Acknowledge();
        else
            _ackPending = true;

        Commit(append.Commit);
        return change;
    }

    /// <summary>
    /// The AppendEntries consistency check (§3.5). A committed entry passes even if it has been deleted locally,
    /// because every later leader has it (Leader Completeness, §3.6).
    /// </summary>
    private bool MatchesBefore(in RaftMessage append)
    {
        Term? own = Core.Log.TermOf(append.PrevIndex);
        if (append.PrevIndex > Core.CommitIndex)
            return own == append.PrevTerm;

        if (own is { } term && term != append.PrevTerm)
            throw new RaftInvariantException(
                $"Committed entry {append.PrevIndex} has term {term}, but leader {append.From} sent term "
                + $"{append.PrevTerm}.");

        return true;
    }

    /// <summary>
    /// Whether the append conflicts with a committed entry. If all voters of a relaxed group lose power, a learner can
    /// be left with committed entries that no voter has.
    /// </summary>
    private bool ContradictsCommitted(in RaftMessage append)
    {
        if (append.PrevIndex <= Core.CommitIndex && Core.Log.TermOf(append.PrevIndex) is { } before
            && before != append.PrevTerm)
        {
            return true;
        }

        for (LogIndex at = append.PrevIndex + 1; at <= append.LastIndex && at <= Core.CommitIndex; at += 1)
        {
            if (Core.Log.TermOf(at) is { } own && own != append.EntriesTerm)
                return true;
        }

        return false;
    }

    /// <summary>
    /// Finds the first entry that is new or conflicts with the log (§3.5). Existing entries are never rewritten, and
    /// only a term conflict truncates the log, so a delayed, shorter append removes nothing.
    /// </summary>
    private LogChange Compare(in RaftMessage append)
    {
        LogIndex known = LogIndex.Max(_verified, Core.CommitIndex);
        LogIndex index = LogIndex.Max(append.PrevIndex, LogIndex.Min(known, append.LastIndex)) + 1;
        LogIndex both = LogIndex.Min(append.LastIndex, Core.Log.LastIndex);
        while (index <= both && Core.Log.TermOf(index) == append.EntriesTerm)
            index += 1;

        return index <= both
            ? new LogChange(index, index, append.LastIndex)
            : new LogChange(null, index, append.LastIndex);
    }

    /// <summary>
    /// Rejects an append, with a hint at where the logs may match. The hint skips all entries with a term above
    /// <c>prevLogTerm</c>, which the leader cannot have before that index.
    /// </summary>
    private void Reject(in RaftMessage append)
    {
        LogIndex at = LogIndex.Min(append.PrevIndex - 1, Core.Log.LastIndex);
        LogIndex hint = LogIndex.Max(Core.Log.LastIndexAtOrBelowTerm(append.PrevTerm, at), Core.CommitIndex);
        Core.Send(new RaftMessage
        {
            Kind = MessageKind.AppendReply,
            To = _leader,
            Term = Core.CurrentTerm,
            Rejected = true,
            PrevIndex = append.PrevIndex,
            LastIndex = _verified,
            Abstains = Core.Abstains,
            Abstention = Core.Abstention,
            LacksTailOnly = Core.IsLastResort,
            HintIndex = hint,
            HintTerm = Core.Log.TermOf(hint) ?? Term.Zero,
        });
    }

    private void Respond(ulong round) =>
        Core.Send(ProgressReply(MessageKind.HeartbeatReply) with { ReadRound = round, Sleep = _relies });

    private void Acknowledge() => Core.Send(ProgressReply(MessageKind.AppendReply));

    /// <summary>Builds a response whose match index covers only entries that are both verified and flushed.</summary>
    private RaftMessage ProgressReply(MessageKind kind) => new()
    {
        Kind = kind,
        To = _leader,
        Term = Core.CurrentTerm,
        LastIndex = _verified,
        Match = LogIndex.Min(_verified, Core.PersistedIndex),
        Abstains = Core.Abstains,
        Abstention = Core.Abstention,
        LacksTailOnly = Core.IsLastResort,
    };

    private void HandleHeartbeat(in RaftMessage heartbeat)
    {
        // The leader repeats an offer until it has the acceptance, which may be in flight.
        bool isRepeated = _relies && heartbeat.Sleep;
        HeardFrom(heartbeat.From);
        if (Core.Abstains && heartbeat.Abstention == Core.Abstention)
            _barrierIndex = heartbeat.LastIndex;
        Commit(heartbeat.Commit);

        // An append on another connection may have overtaken the heartbeat.
        if (heartbeat.Sleep && heartbeat.Commit >= _verified)
            _offer = heartbeat.ReadRound;
        _relies = isRepeated && heartbeat.Commit == Core.CommitIndex;
        if (heartbeat is not { Sleep: true, ReadRound: 0 })
            Respond(heartbeat.ReadRound);
    }

    /// <summary>
    /// Requests a snapshot, unless the message is stale: if the log has that entry, or the commit index has reached it,
    /// appends are enough.
    /// </summary>
    private void HandleSnapshotNotice(in RaftMessage message)
    {
        bool holds = Core.Log.TermOf(message.PrevIndex) == message.PrevTerm;
        if (!holds && message.PrevIndex > Core.CommitIndex)
            Core.RequestSnapshot(message.PrevIndex);
    }

    private void Commit(LogIndex leaderCommit)
    {
        _leaderCommit = LogIndex.Max(_leaderCommit, leaderCommit);
        Core.CommitTo(LogIndex.Min(leaderCommit, _verified));
        ReadmitIfCaughtUp();
    }

    /// <summary>
    /// Ends the abstention once the loss is repaired. The leader's commit index repairs lost entries, but a lost vote
    /// needs the barrier. The barrier repairs lost entries too, even if the leader cannot commit without this replica.
    /// The term and vote must be durable first, so that the replica cannot forget the term of its readmission.
    /// </summary>
    private void ReadmitIfCaughtUp()
    {
        bool isCaughtUp = HoldsBarrier() || (!Core.HasForgottenVotes && HoldsLeaderCommit());
        if (Core.Abstains && isCaughtUp && Core.HardStateIsDurable)
            Core.Readmit();
    }

    /// <summary>
    /// Whether the log is flushed up to a commit index of the leader's own term. That covers every entry ever
    /// committed, including any that this replica acknowledged and lost. Since this replica remembers its votes, they
    /// cannot have elected a later leader. The test needs the leader's commit index: the local one is capped at the
    /// verified log.
    /// </summary>
    private bool HoldsLeaderCommit() =>
        Holds(_leaderCommit) && Core.Log.TermOf(_leaderCommit) == Core.CurrentTerm;

    private bool HoldsBarrier() => _barrierIndex is { } barrier && Holds(barrier);

    private bool Holds(LogIndex index) => index <= Core.PersistedIndex && index <= _verified;
}
