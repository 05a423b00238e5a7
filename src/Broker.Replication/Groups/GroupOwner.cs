using Broker.Model;
using Broker.Raft;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// Drives one Raft group on this broker. Inputs go to the core, and <see cref="Settle"/> carries out the core's output
/// once per batch of inputs. OWNER only (see <see cref="OwnerLoop"/>), unless noted.
/// </summary>
internal sealed partial class GroupOwner
{
    /// <summary>
    /// After this many election timeouts without a leader, a replica with a full or slow disk campaigns too.
    /// </summary>
    private const int LeaderlessElections = 4;

    private readonly GroupContext _context;
    private readonly RaftCore _core;
    private readonly Ready _ready;
    private readonly EntrySender _sender;
    private readonly SpareFollowers _spares;
    private readonly InSyncReplicas _inSync;
    private readonly LeaderlessTime _leaderless;
    private readonly GroupDiskSpace _room;
    private readonly Successors _successors;
    private readonly LeaderAvoidance _avoidance;
    private readonly PendingReads _reads = new();
    private readonly PendingTransfers _transfers = new();
    private readonly GroupProposals _proposals;
    private readonly Checkpoints _checkpoints;
    private readonly SnapshotInstaller _beginningAnew;
    private readonly int _uncertainTicks;
    private readonly int _retryTicks;
    private readonly int _markTicks;
    private bool _leaderReady;
    private long _ledUntil;
    private bool _stopped;

    public GroupOwner(GroupContext context, Replica replica, OwnerLoop loop, WriteLane lane, GroupParts parts)
    {
        _context = context;
        Replica = replica;
        Loop = loop;
        Lane = lane;
        Log = parts.Log;
        Machine = parts.Machine;
        Directory = parts.Directory;
        Unflushed = new UnflushedWrites(Log, parts.IsRelaxed, context.Options.RelaxedFlushBytes);
        _core = parts.Core;
        _ready = loop.Ready;
        _sender = new EntrySender(context, this);
        _inSync = new InSyncReplicas(
            _core, context.Options.InTicks(context.Options.LagLimit), 3 * context.Options.Raft.HeartbeatTicks);
        _leaderless = new LeaderlessTime(_core, LeaderlessElections * context.Options.Raft.ElectionTicks);
        _room = new GroupDiskSpace(_core, context.Reserve, _leaderless, loop.Beats);
        _successors = new Successors(replica.Id, _core, context, _room, _inSync, parts.Log);
        _avoidance = new LeaderAvoidance(_core, context, _successors, _leaderless, loop.Beats, loop.Random);
        _core.ChooseSuccessor = _successors.BestOf;
        _core.SleepsEarly = true;
        _core.DeclinesLeadership = _avoidance.DeclinesLeadership;
        _core.IsOffline = peer => !loop.Beats.IsHeard(peer);
        _core.PrefersHigherId = () => ElectionTies.GoToHigherId(replica.Id);
        _proposals = new GroupProposals(_core, Log, replica.Quota, context.Metrics);
        LogStarts = new LogStarts(this, _core, context);
        _spares = new SpareFollowers(this, _core, _proposals.Pending);
        _core.AdmitsAppend = (peer, bytes) => _spares.Admit(peer, bytes) && _sender.Admit(peer, bytes)
            && (!_inSync.MayThrottle(peer) || context.CatchUp.Quota.TryCharge(Id, context.Self, peer, bytes));
        _core.HasAppendsInTransit = _sender.IsInTransit;
        _checkpoints = new Checkpoints(this, context.Options);
        _beginningAnew = new SnapshotInstaller(this, _core, context);
        LostState = new LostState(this, _core, _beginningAnew, _leaderless, context);
        _uncertainTicks = context.Options.InTicks(context.Options.UncertainLimit);
        _retryTicks = context.Options.InTicks(context.Options.FullDiskRetry);
        _markTicks = context.Options.InTicks(context.Options.MarkInterval);
    }

    private bool IsConfigurationCommitted => _core.ConfigurationIndex <= _core.CommitIndex;

    // Compared by reference: the core keeps the same instance until the configuration changes.
    private bool HasOtherMembers =>
        !ReferenceEquals(Replica.Status.Configuration, _core.Configuration)
        || Replica.Status.IsConfigurationCommitted != IsConfigurationCommitted;

    public PartitionId Id => Replica.Id;

    public Replica Replica { get; }

    public OwnerLoop Loop { get; }

    public WriteLane Lane { get; }

    public GroupLog Log { get; }

    public IReplicaStateMachine Machine { get; }

    public RaftCore Core => _core;

    public MessageValidator Validator => _context.Validator;

    public GroupDiskSpace Room => _room;

    /// <summary>Any thread, approximate.</summary>
    public long? BlockedSnapshotBytes => _room.RefusesSnapshot ? _beginningAnew.Shortage?.Bytes : null;

    public LogStarts LogStarts { get; }

    public LostState LostState { get; }

    public string Directory { get; }

    /// <summary>Decides whether a write must be flushed before it is reported. Used by the write lane.</summary>
    public UnflushedWrites Unflushed { get; }

    /// <summary>Whether the group must be settled in this round. Set by the owner loop.</summary>
    public bool IsTouched { get; set; }

    /// <summary>Whether the log is closed, so that nothing more is written. Set by the write lane.</summary>
    public bool IsClosed { get; set; }

    /// <summary>Guarded by the write lane's lock.</summary>
    public bool IsQueuedForDisk { get; set; }

    /// <summary>Starts the replica. If requested, it campaigns at once, but only in a new group.</summary>
    public void Begin(bool campaign)
    {
        if (campaign && _core.CurrentTerm == Term.Zero && Log.Log.LastIndex == LogIndex.Zero)
            _core.Campaign();
    }

    private void Handle(in ReplicaEvent item)
    {
        if (_stopped)
        {
            Undelivered.GiveBack(item, this, _context.Memory);
            return;
        }

        switch (item.Kind)
        {
            case ReplicaEventKind.Message:
                Receive(item);
                break;
            case ReplicaEventKind.Proposal:
                MarkUsed();
                _proposals.Add((Proposal)item.Item!);
                break;
            case ReplicaEventKind.Written:
                Written(item.Report);
                break;
            case ReplicaEventKind.HardStatePersisted:
                _core.HardStatePersisted(item.Hard);
                break;
            case ReplicaEventKind.PeerUp:
                _inSync.Back(item.Peer);
                _core.PeerSession(item.Peer);
                break;
            case ReplicaEventKind.PeerLost:
                PeerLost(item.Peer);
                break;
            case ReplicaEventKind.PeerReturned:
                _core.PeerReturned(item.Peer);
                break;
            case ReplicaEventKind.PeerGone:
                _inSync.Gone(item.Peer);
                _core.PeerGone(item.Peer);
                RefreshInSync();
                break;
            case ReplicaEventKind.WakeLocally:
                _core.WakeLocally();
                break;
            case ReplicaEventKind.Command when item.Item is GroupRequest request:
                request.Run(this);
                break;
            case ReplicaEventKind.Command:
                ((Action<GroupOwner>)item.Item!)(this);
                break;
        }
    }

    /// <summary>Returns whether <see cref="Settle"/> has work to do.</summary>
    public bool Tick()
    {
        // The loop removes a stopped group only at its next tick, when the files may belong to a successor.
        if (_stopped)
            return false;

        _core.Tick();
        _leaderless.Tick();
        if (_room.Tick())
            RoomChanged();
        Log.Log.MayUseReserve = _room.MayUseReserve;
        _sender.Tick(_core);
        _avoidance.Tick();
        if (_room.IsFull && _core.Now % _retryTicks == 0)
        {
            Lane.Enqueue(this);
            LogStarts.FetchIfBlocked();
        }

        LostState.Tick(isRetryDue: _core.Now % _retryTicks == 0);
        _checkpoints.Tick(_core);
        if (_core.Now % _markTicks == 0)
            RecordCommit();
        if (_core.Role == RaftRole.Leader)
            RefreshInSync();
        else if (!_proposals.Pending.IsEmpty && _core.Now - _ledUntil > _uncertainTicks)
            _proposals.Pending.FailAll(ProposalFailure.Unknown);

        TrySleep();

        // Pending proposals are checked even without core output, because the ISR may have changed.
        return _core.HasReady || _proposals.HasWaiting || !_proposals.Pending.IsEmpty;
    }

    /// <summary>
    /// Appends waiting proposals, and carries out the core's output for all inputs since the last call.
    /// </summary>
    public void Settle()
    {
        if (_stopped)
            return;

        _reads.Begin(_core);
        do
        {
            _proposals.Append(_room, _inSync.Count);
            if (!_core.HasReady)
                break;

            _core.TakeReady(_ready);
            CarryOut();
        }
        while (true);

        if (HasOtherMembers)
            PublishStatus();
        _proposals.Pending.Advance(_core, _inSync.Count);
        _transfers.Advance(_core);
        if (Log.TakePending())
            Lane.Enqueue(this);
        WakeIfBusy();
    }

    public ChangeAnswer Change(Configuration target, Term term) =>
        _stopped || _core.CurrentTerm != term ? ChangeAnswer.NotLeader
        : Succession.WouldFail(_core, target.Voters, _context.Mesh.Topology) ? ChangeAnswer.NotConnected
        : _core.ChangeConfiguration(target);

    public LogBase? Base()
    {
        _snapshotServedAt = _core.Now;
        return LeaderSnapshot();
    }

    /// <summary>Like <see cref="Base"/>, but not for a follower, so it does not delay eviction.</summary>
    public LogBase? LeaderSnapshot() => _stopped || _core.Role != RaftRole.Leader ? null : _checkpoints.Base(_core);

    /// <summary>In any role: the state at or after an entry that the caller knows to be committed, or null.</summary>
    public LogBase? StateFrom(LogIndex committed, Term term)
    {
        if (_stopped || _core.IsContradicted)
            return null;

        // After a crash, the commit index can lag behind the caller's log start, and no leader may exist to raise it.
        _core.LearnCommitted(committed, term);
        Settle();
        return Log.Applied >= LogIndex.Max(committed, Log.KnownUpTo) ? _checkpoints.Base(_core) : null;
    }

    public void StateFetched(LogCheckpoint? state)
    {
        if (!_stopped)
            LostState.Fetched(state);
    }

    public void LogStartFetched(LogIndex index, Offset offset)
    {
        if (!_stopped)
            LogStarts.Fetched(index, offset);
    }

    public void BaseCame(in FetchedSnapshot received)
    {
        if (!_stopped)
            _beginningAnew.Came(received);
    }

    /// <inheritdoc cref="GroupDiskSpace.ReportSnapshot"/>
    public void ReportSnapshot(int fullTicks)
    {
        if (_room.ReportSnapshot(fullTicks))
            RoomChanged();
    }

    public LogIndex CleanPoint() => _stopped ? LogIndex.Zero : LogStarts.CleanPoint;

    public void JoinRead(TaskCompletionSource<bool> read)
    {
        MarkUsed();
        if (_stopped)
            read.TrySetResult(false);
        else
            _reads.Join(read);
    }

    public void Transfer(BrokerId? wanted, TaskCompletionSource<bool> done)
    {
        _spares.Release();
        BrokerId to = _successors.ForTransfer(wanted);
        if (_core.Role == RaftRole.Leader && to != BrokerId.None && _core.TransferTarget == BrokerId.None)
        {
            foreach (Proposal last in Machine.PrepareTransfer().Where(each => Replica.Quota.TryTake(each.Bytes)))
            {
                _proposals.Add(last);
                _proposals.Append(_room, _inSync.Count);
            }
        }

        if (_core.Role != RaftRole.Leader || to == BrokerId.None || !_core.TransferLeadership(to))
            done.TrySetResult(_core.Role != RaftRole.Leader);
        else
            _transfers.Add(done);
    }

    public Task<bool>? TakeCheckpoint() => _stopped || _beginningAnew.IsDone ? null : _checkpoints.Take(_core);

    public void RenewCheckpoint()
    {
        if (!_stopped && !_beginningAnew.IsDone)
            _checkpoints.Renew(_core);
    }

    /// <summary>Stops the replica: fails all pending requests, and sends no further messages.</summary>
    public void Stop()
    {
        EndCore();
        _stopped = true;
        _sender.EndCatchUp();
        _proposals.Stop();
        _reads.FailAll();
        _transfers.Advance(_core);
        Log.Close();
    }

    public void PublishStatus()
    {
        var status = new ReplicaStatus
        {
            Role = _core.Role,
            Term = _core.CurrentTerm,
            Leader = _core.Leader,
            IsLeaderReady = _core.Role == RaftRole.Leader && _leaderReady,
            InSync = _inSync.Brokers,
            Abstains = _core.Abstains,
            LacksTail = _core.IsLastResort,
            LacksState = LostState.IsLost,
            IsDamaged = _isDamaged,
            BeginsAnew = _beginningAnew.IsDone,
            IsStorageFull = _room.IsFull,
            Configuration = _core.Configuration,
            IsConfigurationCommitted = IsConfigurationCommitted,
        };
        if (!Replica.Publish(status))
            return;

        Machine.StatusChanged(status);
        _context.StatusChanged(Replica);
    }

    private void Receive(in ReplicaEvent item)
    {
        if (item.Item is EntryBatch batch && !Log.IsContinuedBy(item.Message, batch, _core.CommitIndex))
        {
            Undelivered.GiveBack(item, this, _context.Memory);
            Validator.Report(Id, item.Message, "Entries continue the offsets of the log");
            _context.Mesh.CloseInbound(item.Message.From);
            return;
        }

        try
        {
            if (item.Item is EntryBatch)
                MarkUsed();
            _room.Heard(item.Message.From, item.SenderIsFull);
            LogChange change = _core.Receive(item.Message);
            if (change.TruncateFrom is { } from)
                _proposals.Pending.Truncated(from);
            Log.Apply(change, item.Message, (EntryBatch?)item.Item);
        }
        catch when (item.Item is EntryBatch)
        {
            // The batch counts against a budget that all groups share.
            Undelivered.GiveBack(item, this, _context.Memory);
            throw;
        }

        Log.Configurations.Tell(_core);
    }

    private void Written(in DiskReport report)
    {
        // Ignore a round that began before the last truncation: its indexes may refer to other entries now.
        if (report.Truncations == Log.Log.Truncations)
        {
            Log.Written(report.Index);
            _core.Persisted(report.Index, report.Term);
        }

        if (_room.Report(report.IsFull))
            RoomChanged(report.Failure);
        _checkpoints.Written(report.Bytes);
        _sender.Written(report.Bytes);
    }

    private void RoomChanged(string? failure = null)
    {
        if (_room.IsFull && failure is not null)
            _context.Log.StorageFailed(Id, failure);
        else if (_room.IsFull)
            _context.Log.StorageFull(Id);
        else
            _context.Log.StorageRecovered(Id);
        PublishStatus();
    }

    private void CarryOut()
    {
        if (_ready.HardState is { } hard)
            _context.Votes.Save(this, hard);
        if (_ready.RoleChanged)
            RoleChanged();
        if (_ready.NoOp is { } index)
            BeginTerm(index);
        if (_ready.Configuration is { } entry)
            AppendConfiguration(entry.Index, entry.Configuration);

        foreach (RaftMessage message in _ready.Messages)
        {
            if (message.To == _core.Leader)
                _isReportedFull = _room.RefusesRecords;
            if (message.HasEntries)
                _sender.Send(message, _room.RefusesRecords);
            else
                Loop.Outbox.Add(Id, message, _room.RefusesRecords);
        }

        if (_ready.Commit is { } commit)
        {
            Replica.PublishCommit(commit);
            Log.CommitTo(commit);
        }

        if (_ready.LeaderReady)
            LeaderReady();
        if (_ready.Reads.Count > 0)
            _reads.Answer(_ready.Reads);
        if (_ready.Readmitted)
            Readmitted();
        if (_ready.BeginAnew is not null)
            _beginningAnew.Ask();
    }

    private void RoleChanged()
    {
        bool led = Replica.Status.IsLeader;
        _leaderReady = false;
        NoteElection();
        _inSync.Refresh();
        if (_core.Role == RaftRole.Leader)
        {
            LostState.Elected();
            _context.Metrics.CountElected();
            _context.Log.Elected(Id, _core.CurrentTerm);
            if (_core.WasElectedByAll)
                LogElectionByAll();
        }
        else if (led)
        {
            _sender.EndCatchUp();
            _ledUntil = _core.Now;
            _context.Log.LostLeadership(Id, _core.CurrentTerm, _core.Leader);
        }

        PublishStatus();
    }

    // The first entry of a log is the configuration. Any entry of the leader's term serves to start that term.
    private void BeginTerm(LogIndex index)
    {
        if (index.Value == 1)
        {
            AppendConfiguration(index, _core.Configuration);
            return;
        }

        Log.AppendOwn(EntryKind.NoOp, _core.CurrentTerm, default);
        _core.Appended(index);
    }

    private void AppendConfiguration(LogIndex index, Configuration configuration)
    {
        Log.AppendConfiguration(_core.CurrentTerm, configuration);
        _core.Appended(index);
    }

    private void LeaderReady()
    {
        _leaderReady = true;
        PublishStatus();
        Machine.LeaderReady(_core.CurrentTerm);
    }

    // Only up to the flushed index. After it, the disk may still hold entries that a new leader has replaced in memory,
    // and recovery from a crash must not treat those as committed.
    private void RecordCommit()
    {
        LogIndex held = LogIndex.Min(_core.PersistedIndex, Log.Log.FlushedIndex);
        _context.Journal.RecordCommit(Id, LogIndex.Min(_core.CommitIndex, held));
    }

    private void RefreshInSync()
    {
        if (_inSync.Refresh())
            PublishStatus();
    }
}
