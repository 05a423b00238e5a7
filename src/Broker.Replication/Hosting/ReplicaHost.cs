using System.Collections.Immutable;
using Broker.Model;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>
/// Runs all Raft groups of a broker on shared resources: a few owner loops and disk loops, one ticker, one vote journal
/// and the peer connections. A group gets no thread, timer or connection of its own. All members: any thread.
/// </summary>
internal sealed class ReplicaHost : IPeerObserver, IAsyncDisposable
{
    private readonly ReplicaHostEnvironment _environment;
    private readonly ReplicaHostOptions _options;
    private readonly ILogger _log;
    private readonly OwnerLoop[] _loops;
    private readonly WriteLane[] _lanes;
    private readonly VoteLane _votes;
    private readonly JournalLane[] _journals = [];
    private readonly CatchUpLane _catchUp;
    private readonly ScrubLane? _scrub;
    private readonly Rebuilds _rebuilds;
    private readonly CleanPoints _cleanPoints;
    private readonly LaneServices _services;
    private Compactor? _compaction;
    private readonly MessageRouter _router;
    private readonly GroupContext _context;
    private readonly GroupOpening _opening;
    private readonly LeadershipTransfers _transfers;
    private readonly StallMonitor _stalls;
    private readonly ITimer _ticker;
    private readonly Lock _gate = new();
    private readonly Lock _upkeep = new();
    private ImmutableSortedDictionary<PartitionId, Replica> _replicas =
        ImmutableSortedDictionary<PartitionId, Replica>.Empty;

    /// <summary>Empty after the startup phase.</summary>
    private volatile OpeningLane[] _openers;
    private IReadOnlyList<Replica>? _listed;
    private Task _releasing = Task.CompletedTask;
    private int _placed;
    private long _ticks;
    private bool _wasShort;
    private int _failed;
    private bool _stopped;

    public ReplicaHost(ReplicaHostOptions options, ReplicaHostEnvironment environment)
    {
        _environment = environment;
        _options = options;
        _log = environment.Loggers.CreateLogger<ReplicaHost>();
        _transfers = new LeadershipTransfers(options.Tick, environment.Time, _log);
        PeerMesh mesh = environment.Mesh;
        BrokerId self = mesh.Self.Broker;
        var memory = new PeerMemory(options.PeerMemoryBytes);
        _stalls = new StallMonitor(environment.Time, options.Tick, options.Raft.ElectionTicks);
        var metrics = new ReplicationMetrics(
            self, environment.NewMeter("Broker.Replication"), memory, _stalls, () => Replicas);
        LaneServices services = _services = new(metrics, environment.Storage.Reserve, environment.Time, Fail);
        _votes = new VoteLane(environment.Storage.Journal, environment.Scheduler, Fail);
        _catchUp = new CatchUpLane(mesh, options, environment.Scheduler, services, _log);
        if (options.ScrubInterval > TimeSpan.Zero)
        {
            var targets = new ScrubTargets(() => Replicas, Find, mesh.Self.Process);
            _scrub = new ScrubLane(
                targets, environment.Storage.Journal, options, environment.Scheduler, services, _log);
        }

        _rebuilds = new Rebuilds(mesh, Find, _catchUp, _log);
        _cleanPoints = new CleanPoints(mesh, Find);
        int loops = options.OwnerLoops > 0 ? options.OwnerLoops : Environment.ProcessorCount;
        _loops = [.. Enumerable.Range(0, loops)
            .Select(i => NewLoop($"groups-{i}"))];
        _lanes = [.. Enumerable.Range(0, options.DiskLoops)
            .Select(i => new WriteLane(i, environment.Scheduler, NewPlanner, services, options))];
        _openers = [.. Enumerable.Range(0, options.HasStartupPhase ? 2 * _lanes.Length : 0)
            .Select(i => new OpeningLane(i, environment.Scheduler, environment.Time, Fail))];
        if (environment.SharedJournal is { } journal)
        {
            _journals = [.. _lanes.Select((lane, i) => new JournalLane(i, journal, lane, environment.Scheduler, Fail))];
            metrics.ObserveJournal(journal.Writers);
        }

        var validator = new MessageValidator(mesh, environment.IsValidPayload);
        _router = new MessageRouter(mesh, memory, validator, _stalls, item => Tell(item));
        _context = new GroupContext
        {
            Self = self,
            Options = options,
            Mesh = mesh,
            Votes = _votes,
            CatchUp = _catchUp,
            Rebuilds = _rebuilds,
            Lookups = new ReplicaLookups(mesh, Find, _log),
            Validator = validator,
            Memory = memory,
            Unwritten = new PeerMemory(options.PeerMemoryBytes / 2),
            Reserve = environment.Storage.Reserve,
            Metrics = metrics,
            GraceTicks = _stalls.GraceTicks,
            Ranking = new SuccessorRanking(NewRanking, environment.Time),
            Log = _log,
            Failures = new FailurePolicy(environment.ReplicaFailed, Fail),
            StatusChanged = replica => StatusChanged?.Invoke(replica),
        };
        metrics.ObserveUnwritten(_context.Unwritten);
        _opening = new GroupOpening(_context, environment);
        mesh.Deliver(_router);
        mesh.Observe(this);
        Action tick = environment.Scheduler.Metered("ticker", Tick);
        _ticker = RunQueueContext.Start(() => environment.Ticks.CreateTimer(
            _ => tick(), null, options.Tick, options.Tick));
        _journals.FirstOrDefault()?.StartJournal();
    }

    /// <summary>Raised by the group's owner when a replica's status changes. Handlers must not block.</summary>
    public event Action<Replica>? StatusChanged;

    /// <summary>Sorted by partition id.</summary>
    public IReadOnlyList<Replica> Replicas
    {
        get
        {
            lock (_gate)
                return _listed ??= [.. _replicas.Values];
        }
    }

    /// <summary>The scrub's counters.</summary>
    internal ScrubRecord Scrub => _context.Metrics.Scrub;

    /// <summary>The compaction counters.</summary>
    internal CompactionRecord Compaction => _context.Metrics.Compaction;

    /// <summary>The longest that a log has been due for compaction.</summary>
    public TimeSpan CompactionBacklogAge => Compaction.Backlog?.Age ?? TimeSpan.Zero;

    /// <summary>The partitions that have been due for compaction for at least this long.</summary>
    public PartitionId[] DueForCompaction(TimeSpan age) => Compaction.Backlog?.DueFor(age) ?? [];

    public ReplicationQuota Quota => _catchUp.Quota;

    /// <inheritdoc cref="ReplicaHostOptions.IsCatchUpLimitHard"/>
    public bool IsCatchUpLimitHard
    {
        get => _catchUp.IsHardLimit;
        set => _catchUp.IsHardLimit = value;
    }

    /// <summary>For how long a hard limit has been delaying the reads for lagging followers.</summary>
    public TimeSpan CatchUpLimitedFor => _catchUp.LimitedFor;

    /// <summary>The bytes that this host has written to logs, as leader or follower.</summary>
    public long WrittenBytes => _context.Metrics.WrittenBytes;

    public Replica? Find(PartitionId id) => Volatile.Read(ref _replicas).GetValueOrDefault(id);

    /// <summary>Whether this exception, if one replica threw it, leaves the other replicas safe to continue.</summary>
    public bool CanIsolate(Exception failure) => _context.Failures.CanIsolate(failure);

    /// <summary>Starts compaction, unless the options disable it. Call it at most once.</summary>
    public void BeginCompacting(ICompactedLogs logs)
    {
        if (_options.CompactionInterval > TimeSpan.Zero)
        {
            _compaction = new Compactor(
                new CompactionTargets(() => Replicas, logs, _cleanPoints, _environment.Storage), _options,
                _environment.Scheduler, _services, _log);
        }
    }

    /// <summary>
    /// Replaces the set of brokers that should not lead, because they are slow or their disks hang. No leadership is
    /// transferred to them. If this broker is among them, it gives up every leadership that the other voters can take,
    /// and campaigns only in groups that stay without a leader.
    /// </summary>
    public void AvoidLeaders(IReadOnlySet<BrokerId> brokers)
    {
        _context.AvoidedLeaders = [.. brokers];
        if (brokers.Contains(_context.Self))
            Tell(ReplicaEvent.WakeLocally());
    }

    /// <summary>
    /// Replaces the set of avoided brokers whose messages are delayed, so that their leadership transfers may never
    /// complete. After a few seconds they step down, and their followers start an election.
    /// </summary>
    public void ReplaceLeaders(IReadOnlySet<BrokerId> brokers)
    {
        _context.SlowLeaders = [.. brokers];
        if (brokers.Count > 0)
            Tell(ReplicaEvent.WakeLocally());
    }

    /// <summary>Sets the throttles of the background work, in bytes per second.</summary>
    public void Pace(long catchUp, long scrub, long compaction)
    {
        _catchUp.Pace(catchUp);
        _scrub?.Pace(scrub);
        _compaction?.Pace(compaction);
    }

    /// <summary>
    /// Opens the log, replays the entries after the checkpoint, and completes once the replica has joined its group.
    /// Corruption does not fail the call: the replica abstains instead.
    /// </summary>
    /// <exception cref="StorageException">The log could not be opened.</exception>
    public async Task<Replica> StartAsync(ReplicaSpec spec, IReplicaStateMachine machine)
    {
        if (Find(spec.Id) is not null)
            throw new InvalidOperationException($"{spec.Id} is already running on this broker.");

        int place = Interlocked.Increment(ref _placed) & int.MaxValue;
        WriteLane lane = _lanes[place % _lanes.Length];
        OwnerLoop loop = _loops[place % _loops.Length];
        GroupOwner owner = await (spec.HasDirectory && _openers is { Length: > 0 } openers
            ? openers[place % openers.Length].RunAsync(Open)
            : lane.RunAsync(Open));

        // A vote without a directory looks like a lost log. This job follows the other openings, which share its flush.
        if (!spec.HasDirectory)
            await lane.RunAsync(FlushDirectories);
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        loop.Post(ReplicaEvent.Command(owner, _ =>
        {
            loop.Attach(owner);
            owner.Guard(static (group, campaigns) => group.Begin(campaigns), spec.CampaignAtOnce);

            // Before this round sends the first pre-votes, whose responses would otherwise be dropped.
            lock (_gate)
                (_replicas, _listed) = (_replicas.Add(spec.Id, owner.Replica), null);
            _router.Add(owner);
            begun.SetResult();
        }));
        await begun.Task;
        return owner.Replica;

        bool FlushDirectories()
        {
            try
            {
                lane.FlushDirectories();
                return true;
            }
            catch (StorageException)
            {
                owner.Log.Log.Dispose();
                throw;
            }
        }

        GroupOwner Open()
        {
            try
            {
                return _opening.Open(spec, machine, loop, lane);
            }
            catch (Exception failure) when (!spec.HasDirectory && failure is not FlushFailedException)
            {
                lane.FlushDirectories();
                throw;
            }
        }
    }

    /// <summary>
    /// Ends the phase of <see cref="ReplicaHostOptions.HasStartupPhase"/>, if it has not ended yet. No call of
    /// <see cref="StartAsync"/> may be in flight.
    /// </summary>
    public void CompleteStartup()
    {
        if (Interlocked.Exchange(ref _openers, []) is not { Length: > 0 } openers)
            return;

        Array.ForEach(openers, opener => opener.Dispose());
        Tell(new ReplicaEvent { Kind = ReplicaEventKind.StartupCompleted });
        _environment.Mesh.SendBeats(_stalls.Backoff);
    }

    /// <summary>
    /// Stops a local replica. <paramref name="delete"/> also removes its files and votes, which is allowed only after
    /// the deletion of its topic is committed. Appended but uncommitted proposals fail with an unknown outcome.
    /// </summary>
    public async Task StopAsync(PartitionId id, bool delete)
    {
        Replica? replica;
        lock (_gate)
        {
            if (!_replicas.TryGetValue(id, out replica))
                return;

            (_replicas, _listed) = (_replicas.Remove(id), null);
        }

        _router.Remove(id);
        await EndAsync(replica.Owner, checkpoint: !delete);
        if (!delete)
            return;

        GroupOwner owner = replica.Owner;
        await owner.Lane.RunAsync(() =>
        {
            _opening.Delete(owner.Directory);
            return true;
        });
        _environment.Storage.Journal.Forget(id);
        _votes.FlushSoon();
        _log.Deleted(id);
    }

    /// <summary>
    /// Records that a stopped replica's log is about to be deleted while its group continues on other brokers. Its term
    /// and vote still bind this broker. Durable when the task completes.
    /// </summary>
    public Task ForgetLogAsync(PartitionId id)
    {
        _environment.Storage.Journal.RecordLogLoss(id);
        return _votes.FlushAsync();
    }

    /// <summary>
    /// Drops the votes and log positions of deleted topics, also for replicas that had moved away. Their deletion must
    /// be committed, and their replicas stopped.
    /// </summary>
    public void ForgetTopics(Predicate<TopicId> isDeleted) =>
        Forget([.. _environment.Storage.Journal.Groups().Where(group => isDeleted(group.Topic))]);

    /// <summary>Like <see cref="ForgetTopics"/>, for a caller that knows the partitions of those topics.</summary>
    public void Forget(IReadOnlyCollection<PartitionId> deleted)
    {
        if (deleted.Count == 0)
            return;

        foreach (PartitionId id in deleted)
            _environment.Storage.Journal.Forget(id);
        _opening.ForgetDirectories();
        _votes.FlushSoon();
    }

    /// <summary>
    /// Transfers leaderships to the given brokers, and returns the transfers that succeeded. Each is enumerated just
    /// before it begins.
    /// </summary>
    /// <param name="atOnce">How many run at a time. Each pauses its partition's writes.</param>
    public Task<List<(Replica Replica, BrokerId To)>> TransferAsync(
        IEnumerable<(Replica Replica, BrokerId To)> transfers, CancellationToken token,
        int atOnce = LeadershipTransfers.AtOnce) =>
        _transfers.RunAsync(transfers, each => each.Replica.TransferLeadershipAsync(each.To, token), atOnce, token);

    /// <summary>
    /// Called before leaderships move, and every second while they do. The function that it returns picks each group's
    /// next leader from the followers that can lead at once. Without a pick, the one with the longest log does. Neither
    /// may block.
    /// </summary>
    public Func<Func<IEnumerable<BrokerId>, BrokerId?>>? ChooseSuccessors { get; set; }

    /// <summary>Like <see cref="ChooseSuccessors"/>, for a pick that depends on the partition.</summary>
    public Func<Func<PartitionId, IEnumerable<BrokerId>, BrokerId?>>? ChoosePartitionSuccessors { get; set; }

    /// <summary>
    /// Like <see cref="DrainAsync"/>, but only for groups that are <see cref="Replica.IsActive"/>. No client waits
    /// for the others, and their elections would take CPU and disk time.
    /// </summary>
    public Task DrainAwakeAsync(CancellationToken token) => DrainAsync(replica => replica.IsActive, token);

    /// <summary>
    /// Transfers every leadership that another replica can take. Completes when none is left, or when the token is
    /// cancelled.
    /// </summary>
    public Task DrainAsync(CancellationToken token) => DrainAsync(_ => true, token);

    /// <summary>
    /// Stops cleanly: writes checkpoints, and flushes the logs and their marks. Does not transfer leaderships, see
    /// <see cref="DrainAsync"/>.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            if (_stopped)
                return;

            _stopped = true;
        }

        await _ticker.DisposeAsync();
        try
        {
            if (Volatile.Read(ref _failed) == 0)
                await CloseAllAsync();
        }
        finally
        {
            EndLoops();
        }
    }

    /// <summary>
    /// Stops abruptly after a fatal failure, as if the process were killed. Nothing more is written, flushed or sent.
    /// </summary>
    public async ValueTask AbandonAsync()
    {
        lock (_gate)
            _stopped = true;

        Interlocked.Exchange(ref _failed, 1);
        await _ticker.DisposeAsync();
        EndLoops();
    }

    void IPeerObserver.SessionUp(PeerIdentity peer) => Tell(ReplicaEvent.PeerUp(peer.Broker));

    void IPeerObserver.SessionDown(PeerIdentity peer)
    {
    }

    void IPeerObserver.ProcessGone(BrokerId broker, ProcessIncarnation process) => Tell(ReplicaEvent.PeerGone(broker));

    private OwnerLoop NewLoop(string name)
    {
        var parts = new OwnerLoopParts(
            new PeerOutbox(_environment.Mesh),
            new PeerHeartbeats(_options.Raft.ElectionTicks, _stalls.GraceTicks),
            new ElectionHistory(_environment.Time),
            new LockedRandom(_environment.Random.Next()),
            _options.SpareLinger,
            _environment.Ticks,
            _options.MaxRecoveringGroups,
            _options.InTicks(_options.ActivePeriod));
        return new OwnerLoop(name, _environment.Scheduler, parts, Fail) { IsStarting = _options.HasStartupPhase };
    }

    private Task DrainAsync(Func<Replica, bool> isSelected, CancellationToken token)
    {
        _context.Ranking.Reset();
        return _transfers.DrainAsync(() => Replicas.Where(isSelected), token);
    }

    private Func<PartitionId, IEnumerable<BrokerId>, BrokerId?>? NewRanking() =>
        ChooseSuccessors?.Invoke() is { } choose ? (_, among) => choose(among) : ChoosePartitionSuccessors?.Invoke();

    private FlushPlanner NewPlanner() => new(_environment.Storage.FileSystem, _environment.DataRoot);

    private void Tell(in ReplicaEvent item)
    {
        foreach (OwnerLoop loop in _loops)
            loop.Post(item);
    }

    private void Tick()
    {
        foreach (OwnerLoop loop in _loops)
            loop.Tick();

        int missedTicks = _loops.Max(loop => loop.MissedTicks);
        bool hasUnreadData = _environment.Mesh.HasUnreadData(_options.Tick * (_options.Raft.HeartbeatTicks + 1));
        if (_stalls.Tick(missedTicks, hasUnreadData) is { } stall)
            _log.Stalled((long)stall.TotalMilliseconds, (long)_stalls.Backoff.TotalMilliseconds);

        // A broker heartbeat stands for all groups, so it is sent only while all loops process ticks. A few missed
        // ticks are tolerated: under load, silence would wake every hibernating group and add more load.
        bool areAlive = missedTicks <= _options.Raft.ElectionTicks / 2;

        // Timer callbacks can overlap. Nothing below blocks.
        lock (_upkeep)
            RunUpkeep(areAlive);
    }

    private void RunUpkeep(bool areAlive)
    {
        if (areAlive && _openers is [] && _ticks % _options.Raft.HeartbeatTicks == 0)
            _environment.Mesh.SendBeats(_stalls.Backoff);

        if (++_ticks % _options.InTicks(_options.DiskLook) == 0 && _context.Reserve.IsKept)
            _lanes[0].LookSoon();
        if (_ticks % _options.InTicks(_options.UnusedFileLimit) == 0 && _releasing.IsCompleted)
            _releasing = _lanes[0].RunAsync(ReleaseUnused);
        foreach (WriteLane lane in _lanes)
        {
            if (_ticks % _options.InTicks(lane.FlushInterval(_options.RelaxedFlushInterval)) == 0)
                lane.FlushSoon();
        }

        if (_context.Reserve.IsShort != _wasShort)
        {
            _wasShort = !_wasShort;
            _compaction?.Wake();
            Tell(ReplicaEvent.WakeLocally());
        }

        // Flush marks and commit indexes are persisted along with votes. Without elections, flush them periodically.
        if (_ticks % _options.InTicks(_options.MarkInterval) == 0 && _environment.Storage.Journal.HasUnflushed)
            _votes.FlushSoon();

        // Spread over the interval, because the lanes share a disk.
        int interval = _options.InTicks(_options.MarkInterval);
        for (int i = 0; i < _journals.Length; i++)
        {
            if (_ticks % interval == i * interval / _journals.Length)
                _journals[i].CheckpointSoon();
        }
    }

    private bool ReleaseUnused()
    {
        _environment.Storage.ReleaseUnused();
        return true;
    }

    private async Task CloseAllAsync()
    {
        foreach (OpeningLane opener in Interlocked.Exchange(ref _openers, []))
        {
            using (opener)
                await opener.RunAsync(() => true);
        }

        await Waiting.AllAsync(Replicas.Select(replica => StopAsync(replica.Id, delete: false)));
        await _lanes[0].RunAsync(() =>
        {
            _environment.Storage.Journal.Flush();
            _environment.Power?.Stop();
            Array.ForEach(_journals, journal => journal.Dispose());
            return true;
        });
    }

    private async Task EndAsync(GroupOwner owner, bool checkpoint)
    {
        var written = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        Task last = Task.CompletedTask;
        owner.Replica.Tell(Stop, Detach);
        await LastCheckpointAsync(owner, await written.Task);
        await owner.Lane.RunAsync(() =>
        {
            owner.IsClosed = true;
            owner.Lane.FlushDirectories();
            owner.Log.Log.UseJournal(null);
            if (checkpoint && !owner.HasFailed)
                owner.Log.Log.Close();
            owner.Log.Log.Dispose();

            // A clean shutdown vouches for the writes that a relaxed replica has acknowledged.
            if (owner.HasFailed && owner.Unflushed.IsRelaxed)
                _environment.Storage.FileSystem.FlushFileSystem(owner.Directory);
            return true;
        });

        // The reopened replica takes its recorded vote for durable.
        if (owner.HasFailed)
            await _votes.FlushAsync();

        void Stop(GroupOwner stopping)
        {
            last = (checkpoint ? stopping.TakeCheckpoint() : null) ?? last;
            stopping.Stop();
            Detach();
        }

        void Detach()
        {
            owner.Loop.Detach(owner);
            written.SetResult(last);
        }
    }

    // A failed checkpoint only lengthens the next replay. It must not prevent the stop, least of all on a full disk.
    private async Task LastCheckpointAsync(GroupOwner owner, Task checkpoint)
    {
        try
        {
            await checkpoint;
        }
        catch (StorageException failure) when (failure is not FlushFailedException)
        {
            _log.CheckpointFailed(owner.Id, failure.Message);
        }
    }

    private void Fail(Exception failure)
    {
        if (Interlocked.Exchange(ref _failed, 1) != 0)
            return;

        // A failed flush may have dropped writes that relaxed groups have acknowledged.
        if (failure is FlushFailedException)
            _environment.Power?.Suspect();
        _log.Fatal(failure);
        _environment.Fatal(failure);
    }

    private void EndLoops()
    {
        foreach (OwnerLoop loop in _loops)
            loop.Dispose();
        foreach (WriteLane lane in _lanes)
            lane.Dispose();
        Array.ForEach(_openers, opener => opener.Dispose());
        _votes.Dispose();
        Array.ForEach(_journals, journal => journal.Dispose());
        _rebuilds.End();
        _catchUp.Dispose();
        _scrub?.Dispose();
        _compaction?.Dispose();
        _context.Metrics.Dispose();
    }
}
