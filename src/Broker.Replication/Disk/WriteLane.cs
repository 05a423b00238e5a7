using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// A disk loop and the groups whose logs it writes. A round writes the pending entries of each log, makes them durable
/// with one flush, and reports to each group. Entries that arrive meanwhile go into the next round. Members of any type
/// that are marked DISK run on this loop.
/// </summary>
/// <remarks>
/// Small appends must not wait for slow work, so the loop lends logs with large appends, large flushes or segments to
/// delete to its bulk threads, for one round. Only the loop uses the journal. A lent log is touched by nothing else:
/// the loop skips it, and runs no job until the bulk threads are idle.
/// </remarks>
internal sealed class WriteLane : IDisposable
{
    private readonly ILoop _loop;
    private readonly ILoop[] _bulkLoops;
    private readonly BulkWriters _bulkWriters;
    private readonly WriteRound _round;
    private readonly WriteRound[] _bulkRounds;
    private readonly LaneJobs _jobs;
    private readonly LaneServices _services;
    private readonly long _bulkBytes;
    private readonly Func<bool> _areWritesWaiting;
    private readonly UnflushedLogs _unflushed = new();
    private readonly Lock _gate = new();
    private readonly List<GroupOwner> _small = [];
    private readonly List<GroupOwner> _bulk = [];
    private readonly HashSet<GroupOwner> _lent = [];
    private List<GroupOwner> _incoming = [];
    private List<GroupOwner> _taken = [];
    private volatile bool _hasFailed;
    private volatile bool _mustLook;
    private volatile bool _mustFlushAll;

    /// <summary>While set, the bulk threads own <see cref="_bulk"/> and <see cref="_bulkTime"/>.</summary>
    private volatile bool _isBulkBusy;
    private TimeSpan _bulkTime;
    private long _bulkBegun;
    private bool _isJobsTurn;

    public WriteLane(
        int number, IScheduler scheduler, Func<FlushPlanner> newPlanner, LaneServices services,
        ReplicaHostOptions options)
    {
        _services = services;
        _bulkBytes = options.BulkWriteBytes;
        _jobs = new LaneJobs(services.Time);
        _areWritesWaiting = AreWritesWaiting;
        _round = new WriteRound(newPlanner(), _unflushed, services, Enqueue);
        _bulkRounds = [.. Enumerable.Range(0, options.BulkWriters)
            .Select(_ => new WriteRound(newPlanner(), _unflushed, services, Enqueue))];
        _bulkWriters = new BulkWriters(options.BulkWriters, SignalBulk, WriteBulk, FlushBulk, FinishBulkRound);
        _loop = scheduler.CreateLoop($"disk-{number}", LoopKind.Disk, Guarded(RunRound));
        _bulkLoops = [.. Enumerable.Range(0, options.BulkWriters).Select(writer => scheduler.CreateLoop(
            $"bulk-{(number * options.BulkWriters) + writer}",
            LoopKind.Disk,
            Guarded(() => _bulkWriters.Run(writer))))];
    }

    /// <summary>Set before the first round. If null, every log flushes its own segment.</summary>
    public JournalWriter? Journal { get; set; }

    /// <summary>
    /// DISK. Adds a directory that has a new entry. It is flushed before any later write is reported.
    /// </summary>
    public void AddDirectory(string path) => _round.AddDirectory(path);

    /// <summary>
    /// DISK, from a job. Flushes the added directories now. Call it before they may be deleted, which would fail the
    /// next round.
    /// </summary>
    public void FlushDirectories() => _round.FlushDirectories();

    /// <summary>Any thread: the group's log has something to write.</summary>
    public void Enqueue(GroupOwner owner)
    {
        if (TryAdd(owner))
            _loop.Signal();
    }

    /// <summary>Any thread. Makes the next round measure the free disk space.</summary>
    public void LookSoon()
    {
        _mustLook = true;
        _loop.Signal();
    }

    /// <summary>Any thread: the broker's interval, or that of an unflushed log whose topic has a shorter one.</summary>
    public TimeSpan FlushInterval(TimeSpan longest) => _unflushed.FlushInterval(longest);

    /// <summary>Any thread. Makes the next round flush the relaxed logs.</summary>
    public void FlushSoon()
    {
        if (_unflushed.IsEmpty)
            return;

        _mustFlushAll = true;
        _loop.Signal();
    }

    /// <summary>DISK, from a job. Writes and flushes the group's appended entries, unless the disk is full.</summary>
    public void FlushNow(GroupOwner owner)
    {
        owner.Unflushed.Demand();
        Write(owner);
        _round.Flush(_loop);
    }

    /// <summary>
    /// Any thread. Runs blocking work on this lane's files between two rounds. If the lane fails or has failed, the job
    /// is skipped and fails with the same exception, so that a shutdown does not hang on it.
    /// </summary>
    public Task<T> RunAsync<T>(Func<T> job) => Add(job, isForBulk: false);

    /// <summary>
    /// Like <see cref="RunAsync"/> and in order with its jobs, but small appends go on meanwhile, to any log.
    /// </summary>
    public Task<T> RunBesideAppendsAsync<T>(Func<T> job) => Add(job, isForBulk: true);

    public void Dispose()
    {
        _loop.Dispose();
        Array.ForEach(_bulkLoops, static loop => loop.Dispose());
    }

    private Task<T> Add<T>(Func<T> job, bool isForBulk)
    {
        Task<T> done = _jobs.Add(job, isForBulk);
        _loop.Signal();
        return done;
    }

    private bool TryAdd(GroupOwner owner)
    {
        lock (_gate)
        {
            if (owner.IsQueuedForDisk)
                return false;

            owner.IsQueuedForDisk = true;
            _incoming.Add(owner);
            return true;
        }
    }

    private bool AreWritesWaiting()
    {
        lock (_gate)
            return _incoming.Count > 0;
    }

    private Action Guarded(Action round) => () =>
    {
        try
        {
            if (!_hasFailed)
                round();
        }
        catch (Exception failure)
        {
            // A failed flush is never retried, because the contents of the disk are unknown afterwards.
            _hasFailed = true;
            _services.Fatal(failure);
            _jobs.Refuse(failure);
        }
    };

    private void RunRound()
    {
        long begun = _services.Time.GetTimestamp();
        LookAtDisk();
        Take();
        bool isBulkIdle = !_isBulkBusy;
        if (isBulkIdle)
        {
            _bulk.Clear();
            _lent.Clear();
        }

        // Jobs need an idle bulk thread, so they and its rounds take turns.
        bool? isJobForBulk = _jobs.IsNextForBulk;
        bool mayLend = isBulkIdle && !(_isJobsTurn && isJobForBulk == false);
        bool hasPostponed = Sort(mayLend);
        if (mayLend && (_bulk.Count > 0 || isJobForBulk == true))
        {
            (isBulkIdle, _isJobsTurn, _isBulkBusy) = (false, true, true);
            _bulkBegun = _services.Time.GetTimestamp();
            _bulkWriters.Start(_bulk.Count);
        }

        foreach (GroupOwner owner in _small)
            Write(owner);
        _small.Clear();
        _round.Flush(_loop);

        // A busy bulk thread signals the loop when it is done.
        if (!isBulkIdle)
            return;

        TimeSpan share = _services.Time.GetElapsedTime(begun) + (hasPostponed ? _bulkTime : TimeSpan.Zero);
        _jobs.Run(isBulk: false, share, _areWritesWaiting);
        _isJobsTurn = false;
        if (hasPostponed || _jobs.IsNextForBulk is not null)
            _loop.Signal();
    }

    private void SignalBulk(int writer) => _bulkLoops[writer].Signal();

    private void WriteBulk(int writer, int item)
    {
        GroupOwner owner = _bulk[item];
        if (owner.HasFailed)
            return;

        try
        {
            PartitionLog log = owner.Log.Log;
            log.AllowsDirectWrites = !owner.Unflushed.IsRelaxed;
            int truncations = log.Truncations;
            if (!log.IsShortOfDescriptors && log.TryWriteWithoutJournal() is { } outcome)
                _bulkRounds[writer].Add(owner, truncations, outcome, forcesFlush: false);
            else
                Enqueue(owner);
        }
        catch (Exception failure) when (owner.CanIsolateWrite(failure))
        {
            owner.Fail(failure);
        }
    }

    private void FlushBulk(int writer) => _bulkRounds[writer].Flush(_bulkLoops[writer]);

    private void FinishBulkRound()
    {
        _bulkTime = _services.Time.GetElapsedTime(_bulkBegun);
        _jobs.Run(isBulk: true, _bulkTime, _areWritesWaiting);
        _isBulkBusy = false;
        _loop.Signal();
    }

    private void LookAtDisk()
    {
        if (!_mustLook)
            return;

        _mustLook = false;
        _services.Reserve.Look();
    }

    private void Take()
    {
        if (_mustFlushAll)
        {
            _mustFlushAll = false;
            foreach (GroupOwner owner in _unflushed.DemandAll())
                TryAdd(owner);
        }

        lock (_gate)
        {
            (_incoming, _taken) = (_taken, _incoming);
            foreach (GroupOwner owner in _taken)
                owner.IsQueuedForDisk = false;
        }
    }

    /// <summary>Assigns the taken logs to the loop or the bulk threads. Returns whether some must wait.</summary>
    private bool Sort(bool mayLend)
    {
        bool hasPostponed = false;
        foreach (GroupOwner owner in _taken)
        {
            if (!_lent.Contains(owner) && !IsBulk(owner))
            {
                _small.Add(owner);
            }
            else if (mayLend)
            {
                _bulk.Add(owner);
                _lent.Add(owner);
            }
            else
            {
                TryAdd(owner);
                hasPostponed = true;
            }
        }

        _taken.Clear();
        return hasPostponed;
    }

    // New directories are flushed by the loop's own round, and truncations and a lack of descriptors need the journal.
    private bool IsBulk(GroupOwner owner)
    {
        PartitionLog log = owner.Log.Log;
        try
        {
            return !owner.IsClosed && !owner.HasFailed && !_round.HasDirectories && log.UnwrittenBytes is { } bytes
                && (bytes > _bulkBytes || owner.Unflushed.IsBacklogDue(bytes)
                    || (owner.Log.IsMaintenanceDue && log.HasSegmentBelowStart))
                && !log.IsShortOfDescriptors;
        }
        catch (Exception failure) when (owner.CanIsolateWrite(failure))
        {
            owner.Fail(failure);
            return false;
        }
    }

    private void Write(GroupOwner owner)
    {
        if (owner.IsClosed || owner.HasFailed)
        {
            _unflushed.Remove(owner);
            return;
        }

        PartitionLog log = owner.Log.Log;
        log.UseJournal(owner.Unflushed.IsRelaxed ? null : Journal);
        int truncations = log.Truncations;
        bool isShortOfDescriptors = false;
        try
        {
            WriteOutcome outcome = log.WritePending();
            isShortOfDescriptors = log.IsShortOfDescriptors;
            _round.Add(owner, truncations, outcome, forcesFlush: isShortOfDescriptors);
        }
        catch (Exception failure) when (owner.CanIsolateWrite(failure))
        {
            owner.Fail(failure);
        }

        if (isShortOfDescriptors)
        {
            _round.Flush(_loop);
            Journal?.Checkpoint();
            FlushSoon();
        }
    }
}
