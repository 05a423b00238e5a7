using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// The leader state (§3.5). A leader never removes or overwrites its entries. Like any replica, it counts towards a
/// commit only for flushed entries (§10.2.1), and only if it is a voter (§4.2.2).
/// </summary>
/// <remarks>
/// It steps down within its term when it has not heard from a quorum for an election timeout (check-quorum, §6.2), when
/// its disk fails, when a configuration in which it does not vote is committed, or on <see cref="CannotCommitInTerm"/>.
/// It also steps down when it sees a higher term.
/// </remarks>
internal sealed partial class Leader : RoleState
{
    private readonly Followers _followers;
    private readonly MembershipChange _change;
    private readonly ReadRounds _reads;
    private readonly AppendSender _appends;
    private readonly SleepingFollowers _sleeping;

    // Per-voter inputs to the configuration's quorum calculations. They cover the leader itself too.
    private readonly Func<BrokerId, long> _flushed;
    private readonly Func<BrokerId, long> _heardAt;
    private readonly Func<BrokerId, long> _readRound;

    /// <summary>
    /// The index of this term's first entry. Earlier entries are never committed by counting replicas, only together
    /// with this one (§3.6.2).
    /// </summary>
    private readonly LogIndex _termStart;

    private Transfer _transfer = Transfer.None;

    /// <summary>Ticks since the last round of heartbeats.</summary>
    private int _heartbeatTicks;

    /// <summary>Whether the next <see cref="Ready"/> should try to send appends.</summary>
    private bool _mustSend;

    public Leader(RaftCore core, bool byAll)
        : base(core)
    {
        WasElectedByAll = byAll;
        _electedAt = core.Now;
        _termStart = core.Log.LastIndex + 1;
        _reads = new ReadRounds(core);
        _appends = new AppendSender(core);
        _followers = new Followers(core, _termStart);
        _change = new MembershipChange(core, _followers);
        _sleeping = new SleepingFollowers(core, _followers, _reads);
        _flushed = id => (id == core.Self ? core.PersistedIndex : Find(id)?.Match ?? LogIndex.Zero).Value;
        _heardAt = id => id == core.Self ? core.Now : Find(id)?.HeardAt ?? FollowerProgress.Never;
        _readRound = id => (long)(id == core.Self ? _reads.Current : Find(id)?.ReadRound ?? 0);
    }

    public override RaftRole Role => RaftRole.Leader;

    public override BrokerId KnownLeader => Core.Self;

    /// <summary>Always true: check-quorum deposes a leader that has lost its quorum for an election timeout.</summary>
    public override bool HearsLeader => true;

    public override bool HasOutput => MustSend || MayOfferConfiguration || OfferBarrier() is not null;

    public bool IsReady => Core.CommitIndex >= _termStart;

    public bool AcceptsProposals => HoldsTermStart && !_transfer.InProgress;

    public BrokerId TransferTarget => _transfer.To;

    private bool HoldsTermStart => Core.Log.LastIndex >= _termStart;

    private bool MustSend => _mustSend && HoldsTermStart;

    /// <summary>Nothing is appended during a leadership transfer, or its target might never catch up.</summary>
    private bool MayOfferConfiguration => _change.HasOffer && !_transfer.InProgress;

    public override void Tick()
    {
        _sleeping.PresumeHeard();
        if (!HasHeardQuorum() || CannotCommitInTerm())
        {
            Core.BecomeFollower(Core.CurrentTerm, BrokerId.None);
            return;
        }

        if (_transfer.InProgress && Core.Now - _transfer.Since >= Core.Options.ElectionTicks)
            _transfer = Transfer.None;

        if (_followers.Leaving.Length > 0 && Core.ConfigurationIndex <= Core.CommitIndex)
            DropRemovedFollowers();
        if (++_heartbeatTicks < Core.Options.HeartbeatTicks)
            return;

        _heartbeatTicks = 0;
        _mustSend = true;
        foreach (FollowerProgress follower in _followers.All)
        {
            if (follower.Sleep == SleepState.Asleep)
                continue;

            // A silent follower gets no probes and fewer heartbeats: its broker may be opening thousands of logs.
            if (Core.Now - follower.HeardAt <= 2 * Core.Options.ElectionTicks)
                follower.ProbeAgain(Core.HasAppendsInTransit);
            else if (Core.Now % (Core.Options.ElectionTicks / 2) >= Core.Options.HeartbeatTicks)
                continue;
            SendHeartbeat(follower);
            FinishTransfer(follower);
        }
    }

    public void Appended()
    {
        _change.Appended(Core.Log.LastIndex);
        _mustSend = true;
    }

    public void RetryAppends() => _mustSend = true;

    public ChangeAnswer ChangeConfiguration(Configuration target) =>
        IsReady && !_transfer.InProgress ? _change.Request(target) : ChangeAnswer.NotReady;

    public ConfigurationEntry? OfferConfiguration() => MayOfferConfiguration ? _change.Offer() : null;

    public override LogChange Receive(in RaftMessage message)
    {
        if (message.Kind is MessageKind.Append or MessageKind.Heartbeat or MessageKind.BeginAnew)
            throw new RaftInvariantException($"{message.From} is a second leader in term {Core.CurrentTerm}.");

        if (Find(message.From) is not { } follower)
            return LogChange.None;

        if (message.Kind == MessageKind.AppendReply)
        {
            follower.Heard(message, Core.Log.LastIndex, Core.Now);
            if (message.Rejected)
                HandleRejection(follower, message);
            else
                HandleAcknowledgement(follower, message);
        }
        else if (message.Kind == MessageKind.HeartbeatReply)
        {
            follower.Heard(message, Core.Log.LastIndex, Core.Now);
            HandleHeartbeatReply(follower, message);
        }

        return LogChange.None;
    }

    public override void Persisted() => Commit();

    public override void AppendFailed() => StepDown();

    public override void PeerGone(BrokerId peer)
    {
        PeerSession(peer);
        if (_transfer.To == peer)
            _transfer = Transfer.None;
    }

    public override void PeerSession(BrokerId peer)
    {
        Find(peer)?.Reset();
        _mustSend |= !Core.IsAsleep;
    }

    public bool BeginTransfer(BrokerId to)
    {
        bool isEligible = Core.Configuration.Voters.Contains(to);
        if (_transfer.InProgress || !isEligible || Find(to) is not { } follower)
            return false;

        _transfer = new Transfer(to, Core.Now);
        FinishTransfer(follower);
        return true;
    }

    public void ReadIndex(ulong context)
    {
        _reads.Request(context);
        BeginReads();
    }

    public LogIndex ReplicatedTo(int replicas) => new(Core.Configuration.ReachedBy(replicas, _flushed));

    public ReplicaProgress? Progress(BrokerId peer) => Find(peer)?.Snapshot;

    /// <summary>Sends all entries appended since the last <see cref="Ready"/> in as few messages as possible.</summary>
    public override void BeforeReady()
    {
        if (!MustSend)
            return;

        _mustSend = false;
        foreach (FollowerProgress follower in _followers.All)
            _appends.Send(follower);
    }

    public override void Leave()
    {
        _reads.Fail();
        _sleeping.Resign();
    }

    private FollowerProgress? Find(BrokerId peer) => _followers.Find(peer);

    private bool HasHeardQuorum() =>
        HasHeardQuorum(_heardAt) || HasHeardQuorum(id => _heardAt(id) + Core.GraceTicks(id));

    private bool HasHeardQuorum(Func<BrokerId, long> heardAt) =>
        Core.Now - Core.Configuration.ReachedByMajority(heardAt) <= Core.Options.ElectionTicks;

    private void HandleRejection(FollowerProgress follower, in RaftMessage reply)
    {
        LogIndex at = LogIndex.Min(reply.HintIndex, Core.Log.LastIndex);
        LogIndex hint = Core.Log.LastIndexAtOrBelowTerm(reply.HintTerm, at);
        if (follower.Rejected(reply.PrevIndex, hint))
            _mustSend = true;
    }

    private void HandleAcknowledgement(FollowerProgress follower, in RaftMessage reply)
    {
        ValidateReply(reply);
        bool isLate = IsReady && follower.Match < _termStart;
        follower.Acknowledged(reply, Core.Log.LastIndex, Core.Now);
        if (isLate)
            SendFirstCommit(follower);
        Commit();
        FinishTransfer(follower);
        if (follower.Next <= Core.Log.LastIndex)
            _mustSend = true;
    }

    private void ValidateReply(in RaftMessage reply)
    {
        if (reply.LastIndex > Core.Log.LastIndex)
            throw new RaftInvariantException(
                $"Follower {reply.From} acknowledged index {reply.LastIndex}, flushed up to {reply.Match}, but the "
                + $"leader's last index is {Core.Log.LastIndex}.");
    }

    private void HandleHeartbeatReply(FollowerProgress follower, in RaftMessage reply)
    {
        ValidateReply(reply);
        follower.HeardHeartbeat(
            reply, Core.Log.LastIndex, Core.Now, Core.Options.ResendTicks, Core.HasAppendsInTransit);
        Commit();
        FinishTransfer(follower);
        if (follower.CanSend && follower.Next <= Core.Log.LastIndex)
            _mustSend = true;

        // An abstaining follower may have lost its vote for a later leader, so it cannot confirm this leadership.
        if (!follower.Abstains)
            follower.ReadRound = Math.Max(follower.ReadRound, reply.ReadRound);
        if (reply.Sleep && follower.Sleep == SleepState.Offered && reply.ReadRound == follower.OfferRound)
            follower.FallAsleep(Core.Now);
        ConfirmReads();
    }

    private void Commit()
    {
        var agreed = new LogIndex(Core.Configuration.ReachedByMajority(_flushed));
        if (agreed < _termStart || agreed <= Core.CommitIndex)
            return;

        bool wasReady = IsReady;
        Core.CheckLeaderCommit(agreed);
        Core.CommitTo(agreed);
        if (!wasReady)
        {
            Core.LeaderIsReady();
            foreach (FollowerProgress follower in _followers.All)
                SendFirstCommit(follower);
            BeginReads();
        }

        if (Core.ConfigurationIndex <= Core.CommitIndex)
            ConfigurationCommitted();
    }

    /// <summary>
    /// Sends the term's first commit index without waiting for the next heartbeat. The follower may be the previous
    /// leader, whose clients wait for its last entries to commit, and no further append may come to report that.
    /// </summary>
    private void SendFirstCommit(FollowerProgress follower)
    {
        if (follower.Match >= _termStart)
            SendHeartbeat(follower);
    }

    /// <summary>
    /// A leader that is not a voter of the committed configuration steps down (§4.2.2). That includes one in neither
    /// half of a joint configuration, which an earlier leader started after removing this one; a voter then completes
    /// that change. A leader that is a voter of C_old,new proceeds to C_new.
    /// </summary>
    private void ConfigurationCommitted()
    {
        if (!Core.Configuration.IsVoter(Core.Self))
        {
            SendHeartbeats();
            StepDown();
        }
        else if (Core.Configuration.IsJoint)
        {
            _change.Leave();
        }
    }

    /// <summary>
    /// Stops replicating to removed servers once their removal is committed. One that has the entry gets a last
    /// heartbeat with the commit index, or it would campaign forever. A silent one is dropped after an election
    /// timeout.
    /// </summary>
    private void DropRemovedFollowers()
    {
        foreach (FollowerProgress follower in _followers.Leaving)
        {
            bool holds = follower.Match >= Core.ConfigurationIndex;
            if (holds)
                SendHeartbeat(follower);
            if (holds || Core.Now - follower.HeardAt > Core.Options.ElectionTicks)
                _followers.Remove(follower);
        }
    }

    /// <summary>
    /// Steps down, and sends TimeoutNow to the most up-to-date follower so that it campaigns at once (§3.10).
    /// </summary>
    private void StepDown()
    {
        if (_followers.BestSuccessor() is { } best)
            SendTimeoutNow(best);
        Core.BecomeFollower(Core.CurrentTerm, BrokerId.None);
    }

    private void BeginReads()
    {
        if (!IsReady || _reads.InProgress || !_reads.HasWaiting)
            return;

        int ticks = _heartbeatTicks;
        _reads.Begin();
        SendHeartbeats();

        // Only the timer repeats a lost probe or snapshot notice, so frequent reads must not keep postponing it.
        if (ticks > 0 && !_followers.AreAllReplicating)
            _heartbeatTicks = ticks;
        ConfirmReads();
    }

    private void ConfirmReads()
    {
        if (!_reads.InProgress)
            return;

        if ((ulong)Core.Configuration.ReachedByMajority(_readRound) < _reads.Current)
            return;

        _reads.Confirm();
        BeginReads();
    }

    private void FinishTransfer(FollowerProgress follower)
    {
        if (follower.Peer == _transfer.To && follower.Match == Core.Log.LastIndex)
            SendTimeoutNow(follower.Peer);
    }

    private void SendHeartbeats()
    {
        _heartbeatTicks = 0;
        foreach (FollowerProgress follower in _followers.All)
        {
            SendHeartbeat(follower);
            FinishTransfer(follower);
        }
    }

    private void SendHeartbeat(FollowerProgress follower)
    {
        bool isOffer = follower.Sleep == SleepState.Offered;
        if (!isOffer)
            follower.Wake();
        bool mayReadmit = MayReadmitAtBarrier(follower);
        Core.Send(new RaftMessage
        {
            Kind = MessageKind.Heartbeat,
            To = follower.Peer,
            Term = Core.CurrentTerm,
            Commit = follower.Abstains ? Core.CommitIndex : LogIndex.Min(follower.Match, Core.CommitIndex),
            Abstention = mayReadmit ? follower.Abstention : 0,
            LastIndex = mayReadmit ? follower.BarrierIndex : LogIndex.Zero,
            ReadRound = isOffer ? follower.OfferRound : _reads.Current,
            Sleep = isOffer,
        });
    }

    private void SendTimeoutNow(BrokerId to) =>
        Core.Send(new RaftMessage { Kind = MessageKind.TimeoutNow, To = to, Term = Core.CurrentTerm });
}
