using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Configuration;
using Broker.Server.Partitions;
using Broker.Server.Queues.Consumers;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.State;
using Broker.Server.Timing;

namespace Broker.Server.Queues;

/// <summary>
/// The queue engine. It runs one group's <see cref="DeliveryMachine"/> over a store, for one term of a partition's
/// leader or the life of a transient queue: it supplies the lock, the clock and the config, replicates the changes,
/// and wakes fetches. Thread-safe.
/// </summary>
internal sealed class SharePartition : Deadline
{
    /// <summary>Deadlines may fire up to 2 ms early.</summary>
    private const int TimerSlackMs = 3;
    private const int MaxTimerMs = 60_000;
    private const int BudgetRetryMs = 500;
    private const int MarkerFlushMs = 100;
    private const int HealthWindowMs = 600_000;

    private readonly Lock _gate = new();
    private readonly QueueResources _resources;
    private readonly ShareBudget _budget;
    private readonly OffsetGaps _offsetGaps;
    private readonly long _createdAt;
    private readonly List<PartitionWaiter> _waiters = [];

    // The members with a fetch in progress, by selector.
    private readonly Dictionary<string, List<string>> _fetching = [];
    private HashSet<QuietWatch>? _watches;
    private DeliveryMachine? _machine;
    private ClusterImage? _configImage;
    private BrokerOptions? _configOptions;
    private long _timerDue = long.MaxValue;
    private TimeSpan _skipped;
    private long _lastFetch;
    private long _lastUse;
    private int _charged;
    private int _chargedToLeader;
    private bool _isSoleChanged;
    private bool _isReplaced;
    private bool _wasSaturated;
    private volatile bool _isClosed;

    // The write that will collect the current changes, and whether the group's loop has it yet.
    private ShareWrite? _nextWrite;
    private bool _isProposed;
    private Task<bool> _lastWrite = Task.FromResult(true);

    /// <param name="ledger">Null if the group has no state yet.</param>
    /// <param name="inheritedEnd">No earlier leader can have sent a record from this offset on.</param>
    public SharePartition(
        IQueueStore store, string group, Term term, ShareLedger? ledger, DeliveryCounts counts,
        QueueResources resources, long inheritedEnd = 0)
    {
        (Store, Group, Term, Counts, _resources) = (store, group, term, counts, resources);
        (Gaps, _budget, _createdAt, _skipped) = (store.Gaps, store.Budget, resources.Deadlines.Now, resources.Skipped);
        _offsetGaps = store.Partition is null ? OffsetGaps.None : resources.Cluster.Image.GapsOf(store.Id);
        _machine = ledger is null ? null : new DeliveryMachine(ledger, Counts, resources.MaxEntries, _offsetGaps);
        _machine?.Succession.TakeOver(inheritedEnd);
        Consumers = new PartitionConsumers(this, ledger?.SoleConsumer, resources.Cluster);
        Indexer = new BacklogIndexer(this, _budget, resources);
        DeadLetters = new DeadLetterPump(this, resources);
        Reader = new ShareReader(this, resources);
    }

    public IQueueStore Store { get; }

    /// <inheritdoc cref="IQueueStore.Gaps"/>
    public LogGaps? Gaps { get; }

    public bool IsReplicated => Store.Partition is not null;

    public PartitionConsumers Consumers { get; }

    public string Topic => Store.Topic;

    public string Group { get; }

    public Term Term { get; }

    public DeliveryCounts Counts { get; }

    public ShareReader Reader { get; }

    public BacklogIndexer Indexer { get; }

    /// <summary>The last purge that was started.</summary>
    public Task<ShareStateResult>? Purge { get; set; }

    public bool NeedsIndex => !_isClosed && (_machine?.Index is not null || Kind.OwnsRecords);

    public bool IsClosed => _isClosed;

    /// <summary>Whether this share partition still has no delivery state a minute after its creation.</summary>
    public bool IsAbandoned => _machine is null && _resources.Deadlines.Since(_createdAt).TotalMinutes >= 1;

    /// <summary>Any group but the one that has the topic's name only reads the topic.</summary>
    public QueueKind Kind => Group == Topic ? Store.Terms.Kind : QueueKind.ShareGroup;

    public bool DropsOldest => Kind.OwnsRecords && Config.DropsOldest;

    /// <summary>Since when it has had a connected consumer, in Unix milliseconds; or the maximum if none.</summary>
    public long ConsumedSince
    {
        get => Volatile.Read(ref field);
        private set => Volatile.Write(ref field, value);
    } = long.MaxValue;

    public bool HasFetches => Has(_ => _waiters.Count > 0);

    public DeadLetterPump DeadLetters { get; }

    /// <summary>Whether a queue has old jobs, and no worker has fetched for as long.</summary>
    public bool IsUnattended
    {
        get
        {
            lock (_gate)
            {
                // A queue that delays messages for its dead-letter exchange has no workers.
                if (Config.DeadLetterExchange is not null && _machine?.Index?.NextExpiry < long.MaxValue)
                    return false;
                return Kind.OwnsRecords && _waiters.Count == 0 && IdleMsSince(_lastFetch) >= HealthWindowMs
                    && Describe() is { InFlight: 0, OldestAgeMs: >= HealthWindowMs } state
                    && state.Backlog > state.Delayed;
            }
        }
    }

    /// <summary>Whether a transaction has held records for a long time under this leader.</summary>
    public bool HasOldHolds => Has(machine => Uptime - machine.OldestHold >= HealthWindowMs);

    /// <summary>The first unfinished offset. Without state it is null, or the log start for a queue.</summary>
    public long? Start
    {
        get
        {
            lock (_gate)
            {
                return Kind.OwnsRecords ? _machine?.Ledger.FirstOpen ?? (Store.IsAttached ? Store.LogStart : null)
                    : _machine is { Ledger: { IsProvisional: false } ledger } ? ledger.FirstOpen
                    : null;
            }
        }
    }

    public QueueRules Config
    {
        get
        {
            lock (_gate)
            {
                ClusterImage image = _resources.Cluster.Image;
                BrokerOptions options = _resources.Options.At(image);
                if (field is null || !ReferenceEquals(image, _configImage) || !ReferenceEquals(options, _configOptions)
                    || !IsReplicated)
                {
                    (field, _configImage, _configOptions) = (Store.ConfigOf(Group, image), image, options);
                }

                return field;
            }
        }
    }

    /// <summary>The rules by which jobs may be dropped now. Null while deletions are paused.</summary>
    public QueueRules? ConfirmedRules =>
        !IsReplicated || _resources.Discards.Allows(Store.Id) ? Config : null;

    /// <summary>The end of the log at the group's isolation level.</summary>
    public long Limit => Store.EndOf(Config.ReadCommitted);

    /// <summary>Whether an earlier leader may have used a newer group config than this broker has.</summary>
    public bool MayHaveStaleConfig
    {
        get
        {
            lock (_gate)
                return _machine?.Ledger.ConfigIndex > _resources.Cluster.Image.Index;
        }
    }

    public bool HasShortWindow => Has(machine => Uptime - machine.Ids?.LastEviction < HealthWindowMs);

    /// <summary>The first offset that a later leader needs for its message ids. Null without deduplication.</summary>
    public long? RememberedFrom
    {
        get
        {
            using (Enter(out DeliveryMachine? machine))
                return Config.Deduplicates ? machine?.Ids?.First ?? 0 : null;
        }
    }

    public bool IsSaturated => Has(static machine => machine.IsSaturated);

    /// <summary>The first offset that retention must keep until it is finished or dead-lettered.</summary>
    public long? RetainedFrom
    {
        get
        {
            lock (_gate)
            {
                return (Kind.OwnsRecords || Config.DeadLetterTopic is not null ? Start : null)
                    ?? (_machine is not null && _machine.DeadLetters.TryFind(0, out var run) ? run.First : null);
            }
        }
    }

    /// <summary>Monotonic milliseconds since this share-partition was created.</summary>
    public long Uptime => (long)_resources.Deadlines.Since(_createdAt).TotalMilliseconds;

    /// <summary>Whether all readable records are finished. Under the lock.</summary>
    private bool IsDrained => !_isClosed && Store.IsAttached && _machine is { Ledger.IsProvisional: false } machine
        && machine.Ledger.FirstOpen >= Limit && !machine.TryFindReady(0, Limit, out _);

    /// <summary>The members that compete for a fetch's records. Use it only inside <see cref="Enter"/>.</summary>
    public List<string> FetchingLike(Acquisition fetch) => _watches is { Count: > 0 } && fetch.Selector is null
        ? [.. _fetching[""], .. _watches.Where(static each => each.IsCompeting).Select(static each => each.Member)]
        : _fetching[fetch.Selector?.Text ?? ""];

    /// <summary>Takes the lock and brings the machine up to date. Call <see cref="Flush"/> after leaving it.</summary>
    /// <param name="machine">Null if the group has no state, or the leadership has ended.</param>
    public Lock.Scope Enter(out DeliveryMachine? machine)
    {
        Lock.Scope scope = _gate.EnterScope();
        try
        {
            machine = _isClosed || !Store.IsAttached ? null : _machine;
            if (machine is not null)
                Advance(machine);
            return scope;
        }
        catch
        {
            scope.Dispose();
            throw;
        }
    }

    /// <summary>Replicates the changes so far. The result is true once all of them are committed.</summary>
    public Task<bool> Flush()
    {
        ShareWrite? write;
        Task<bool> committed;
        bool hasDeadLetters, hasUnread;
        lock (_gate)
        {
            if (_isClosed)
                return Task.FromResult(false);
            if (!IsReplicated)
                Apply(_machine!);
            if (_machine?.Failures.TakeDiscarded() is { } discarded)
                new JobDiscards(this, _machine, _resources).Report(discarded);
            bool hasChanged = _machine is { Changes.Count: > 0 } or { Repeats.NeedsWrite: true };
            if (_nextWrite is null && (_isReplaced || _isSoleChanged || hasChanged))
                _lastWrite = (_nextWrite = new ShareWrite(Term, TakeChanges)).Committed;
            (write, committed) = (_isProposed ? null : _nextWrite, _lastWrite);
            _isProposed = _nextWrite is not null;
            (hasDeadLetters, hasUnread) = (_machine?.DeadLetters.Count > 0, _machine?.Failures.Unread.Count > 0);
            if (_machine is not null)
                Arm(Math.Min(_machine.UntilLockExpiry, _waiters.Count > 0 ? _machine.UntilDue : long.MaxValue));
            Charge();
        }

        if (write is not null && !Store.Partition!.Replica.TryPropose(write))
        {
            lock (_gate)
                _isProposed = false;
            RefreshSoon();
        }

        if (hasDeadLetters)
            DeadLetters.Start(hasUnread);
        return committed;
    }

    /// <summary>Whether a quorum still follows this leader, so that no other can have finished its records.</summary>
    public async Task<bool> ConfirmLeadershipAsync() =>
        (Store.Partition is not { } partition || await partition.Replica.ReadBarrierAsync(default)) && !_isClosed;

    /// <summary>True once acquired records may be sent.</summary>
    /// <param name="confirmed">A confirmation of the leadership that the same request is waiting for, if any.</param>
    public async Task<bool> ConfirmDeliveryAsync(Acquisition fetch, Task<bool>? confirmed)
    {
        // A write that follows the acquisition also confirms the leadership.
        bool awaitsWrite;
        lock (_gate)
        {
            Counts.Add(DeliveryEvent.Delivered, fetch.Count);
            awaitsWrite = IsReplicated && _machine is { } machine && (machine.MarksRepeats(fetch) || fetch.MovesLocks)
                && machine.Repeats.Add(fetch, Uptime);
            awaitsWrite |= fetch.HasGroups && (_nextWrite is not null || _machine?.Changes.Count > 0);
        }

        Task<bool> written = Flush();

        // If a failover lost the acknowledgement of a group's previous record, that would return after this one.
        return await (awaitsWrite ? written : confirmed ?? ConfirmLeadershipAsync())
            && (!fetch.HasGroups || await written);
    }

    /// <summary>The write that passes the locks to the next leader, if it is the last one of this term.</summary>
    public ShareWrite? PrepareTransfer()
    {
        lock (_gate)
        {
            if (_machine?.Ledger.Sent.TryFind(_machine.Ledger.Start, out _) != true)
                return null;
        }

        ShareWrite? write = null;
        return write = new ShareWrite(Term, () =>
        {
            lock (_gate)
            {
                if (_machine?.Succession.Prepare(Uptime) is not { } transfer)
                    return null;
                _machine.Ledger.Transfer = transfer;
                byte[] entry = Encode(write!);
                _machine.Ledger.Transfer = null;
                _lastWrite = _nextWrite?.Committed ?? write!.Committed;
                return entry;
            }
        });
    }

    /// <summary>Gives a queue with records a provisional state. Returns whether the group has any state.</summary>
    public bool ProvideState()
    {
        using (Enter(out DeliveryMachine? machine))
        {
            if (_machine is not null || !NeedsIndex || Start is not { } start || start >= Limit)
                return machine is not null;
            _machine = new(new ShareLedger(start) { IsProvisional = true }, Counts, _resources.MaxEntries);
            return true;
        }
    }

    /// <summary>Gives a dead-letter topic a provisional state, in which a redrive can mark letters.</summary>
    public void ProvideLetterState()
    {
        lock (_gate)
        {
            if (Kind.HoldsDeadLetters && _machine is null && !_isClosed && Store.IsAttached)
                Install(new(Store.LogStart) { IsProvisional = true, TakesDeadLetters = true });
        }
    }

    /// <summary>Changes the ledger, if there is one. <see cref="Flush"/> replicates it.</summary>
    public void SetSoleConsumer(SoleConsumer? consumer)
    {
        lock (_gate)
        {
            if (_machine is { } machine && machine.Ledger.SoleConsumer != consumer)
                (machine.Ledger.SoleConsumer, _isSoleChanged) = (consumer, true);
        }
    }

    /// <summary>Call it periodically. It frees what is no longer used, and resumes indexing and expiry.</summary>
    public void Maintain()
    {
        using (Enter(out DeliveryMachine? machine))
        {
            machine?.Searches.ForgetIdle(Uptime);
            if (Kind.OwnsRecords && machine is { Ledger: { Parked: > 0, Holds.Count: 0 }, InFlight: 0 })
            {
                LetterLedger.Unpark(machine.Ledger);
                Install(machine.Ledger);
            }
            else if (!Kind.OwnsRecords && !Kind.HoldsDeadLetters
                && machine is { Ledger.IsProvisional: true, DeadLetters.Count: 0 })
            {
                Install(null);
            }
        }

        Indexer.Schedule();
        if (Store.IsAttached)
            _ = Flush();
    }

    /// <summary>Discards the state except pending dead letters, and starts at an offset unless it is null.</summary>
    public Task<bool> Replace(long? start, bool onlyIfMissing = false)
    {
        lock (_gate)
        {
            if (onlyIfMissing && Kind.OwnsRecords && _machine is { Ledger: { IsProvisional: true } ledger })
            {
                (ledger.IsProvisional, ledger.ConfigIndex, _isReplaced) = (false, _resources.Cluster.Image.Index, true);
            }
            else if (!_isClosed && (_machine is not { Ledger.IsProvisional: false } || !onlyIfMissing))
            {
                Install(LedgerRestart.Of(this, _machine, start));

                // Unlike a fetch, a reset has not waited for this broker's metadata to catch up.
                _machine?.Ledger.ConfigIndex =
                    onlyIfMissing || start is null ? _resources.Cluster.Image.Index : long.MaxValue;
            }
        }

        return Flush();
    }

    /// <summary>Applies the acknowledgements in memory. They are confirmed only by <see cref="Flush"/>.</summary>
    public (ErrorCode Code, string? Message, RefusalReason? Reason) Acknowledge(
        string member, List<Acknowledgement> acknowledgements)
    {
        using (Enter(out DeliveryMachine? machine))
        {
            var result = machine?.Acknowledge(member, acknowledgements)
                ?? (_isClosed ? ErrorCode.NotLeaderOrFollower : ErrorCode.InvalidRecordState, null, null);
            _lastUse = Uptime;
            WakeIfReady();
            return result;
        }
    }

    /// <summary>Releases the records of a member whose session has ended. Returns whether it was a consumer.</summary>
    public bool Release(string member)
    {
        Update(machine => machine.ReleaseAll(member));
        return Consumers.Leave(NamedHolders.ConsumerOf(member));
    }

    /// <summary>Applies a transaction's acknowledgements, in the step that appends <paramref name="write"/>.</summary>
    /// <param name="entry">What the write must append: the holds, and all earlier changes. Null on an error.</param>
    public (ErrorCode Code, string? Message) Hold(
        string member,
        ProducerId producer,
        List<Acknowledgement> acknowledgements,
        ShareWrite write,
        out byte[]? entry)
    {
        entry = null;
        using (Enter(out DeliveryMachine? machine))
        {
            if (machine is null)
                return (_isClosed ? ErrorCode.NotLeaderOrFollower : ErrorCode.InvalidRecordState, null);

            var holds = new RangeMap<Hold>();
            if (machine.Hold(member, producer, acknowledgements, holds) is { Code: not ErrorCode.None } error)
                return error;

            entry = _isReplaced
                ? LedgerCodec.Replace(Group, machine.Ledger)
                : LedgerCodec.Update(Group, machine.Ledger, machine.Changes, producer, holds);
            machine.Changes.Clear();
            _isReplaced = false;

            // A caller that made one of those changes may not have called Flush yet.
            _lastWrite = _nextWrite?.Committed ?? write.Committed;
            Charge();
            WakeIfReady();
            return default;
        }
    }

    /// <summary>Call it in the step that appends a marker, so that this state follows the order of the log.</summary>
    public void EndTransaction(ProducerId producer, bool isCommit)
    {
        using (Enter(out _))
        {
            if (_machine?.EndTransaction(producer, isCommit) == true)
                Arm(0);
            Charge();
        }
    }

    /// <summary>Finishes the offset of a committed marker, which an idle group would never pass.</summary>
    public void SkipMarker(long offset)
    {
        lock (_gate)
        {
            if (_machine?.SkipIfNext(offset) == true)
                Arm(MarkerFlushMs);
        }
    }

    /// <summary>Changes the machine, if there is one, and replicates the result in the background.</summary>
    public void Update(Action<DeliveryMachine> change)
    {
        using (Enter(out DeliveryMachine? machine))
        {
            if (machine is not null)
                change(machine);
            WakeIfReady();
        }

        _ = Flush();
    }

    /// <summary>
    /// Registers a fetch. Until <see cref="EndFetch"/> it gets a fair share, and is woken when records are ready.
    /// </summary>
    public void BeginFetch(Acquisition fetch, PartitionWaiter waiter)
    {
        lock (_gate)
        {
            _fetching.TryAdd(fetch.Selector?.Text ?? "", []);
            _fetching[fetch.Selector?.Text ?? ""].Add(fetch.Member);
            _waiters.Add(waiter);
        }
    }

    public void EndFetch(Acquisition fetch, PartitionWaiter waiter)
    {
        lock (_gate)
        {
            List<string> members = _fetching[fetch.Selector?.Text ?? ""];
            if (members.Remove(fetch.Member) && members.Count == 0)
                _fetching.Remove(fetch.Selector?.Text ?? "");
            _lastFetch = _lastUse = Uptime;
            _waiters.Remove(waiter);
            WakeIfReady();
        }
    }

    /// <summary>If this is drained, wakes the watch as soon as it may not be. Only for a replicated one.</summary>
    public bool TryWatch(QuietWatch watch)
    {
        Store.Partition!.Watch(watch);
        lock (_gate)
        {
            // Checked under the lock, so that InterruptWatches cannot miss this watch.
            if (IsDrained && Consumers.AreAlike)
                return (_watches ??= []).Add(watch);
        }

        Store.Partition.Unwatch(watch);
        return false;
    }

    /// <summary>Makes the sessions that skip this share-partition fetch from it again, even if it is drained.</summary>
    public void InterruptWatches()
    {
        lock (_gate)
        {
            foreach (QuietWatch watch in _watches ?? [])
                watch.Wake();
        }
    }

    public void Unwatch(QuietWatch watch)
    {
        Store.Partition!.Unwatch(watch);
        lock (_gate)
        {
            (_lastFetch, _lastUse) = (Uptime - IdleMsSince(_lastFetch, watch), Uptime - IdleMsSince(_lastUse, watch));
            _watches!.Remove(watch);

            // Other fetches may have left it a share.
            WakeIfReady();
        }
    }

    public ShareStateResult Describe()
    {
        using (Enter(out DeliveryMachine? machine))
        {
            if (_isClosed || !Store.IsAttached || Start is not { } start)
                return new(_isClosed ? ErrorCode.NotLeaderOrFollower : ErrorCode.None, LeaderEpoch: Term.Value);

            JobCounts jobs = BacklogCounter.Count(this, machine, start);
            long finished = machine?.Ledger.Finished + machine?.Ledger.Parked ?? 0;
            return new ShareStateResult(ErrorCode.None, start, Term.Value, jobs.Backlog)
            {
                IsReset = machine?.Ledger.ConfigIndex == long.MaxValue,
                TakesDeadLetters = machine is { Ledger.TakesDeadLetters: true },
                InFlight = jobs.InFlight,
                Finished = Math.Max(0, finished - _offsetGaps.CountIn(start, long.MaxValue)),

                // The messages of a delayed exchange wait for their expiry, and then become dead letters.
                Delayed = Kind.RoutesWhenDue ? jobs.Ready : Math.Clamp(machine?.Delayed ?? 0, 0, jobs.Ready),
                IdleMs = machine?.InFlight + machine?.Ledger.Held > 0 || _waiters.Count > 0 ? 0 : IdleMsSince(_lastUse),
                OldestAgeMs = jobs.Backlog > 0 ? Reader.OldestAgeMs : 0,
                PendingDeadLetters = jobs.PendingDeadLetters,
                DeadLetterError = machine?.DeadLetters.Count > 0 ? DeadLetters.Error : null,
                DeadLetterCause = DeadLetters.Cause,
            };
        }
    }

    public void SetConsumed(bool isConsumed) =>
        ConsumedSince = isConsumed ? Math.Min(ConsumedSince, _resources.Now) : long.MaxValue;

    /// <summary>Counts a test's skipped time as time without a use.</summary>
    public void AddIdleTime(long ms)
    {
        lock (_gate)
            _lastUse -= ms;
    }

    public void RefreshSoon(int withinMs = 0)
    {
        lock (_gate)
            Arm(withinMs);
    }

    /// <summary>Closes this share-partition if it has no state, in memory or in the log.</summary>
    public bool TryRetire()
    {
        lock (_gate)
        {
            if (_machine is null && !_isReplaced && _lastWrite.IsCompleted && _waiters.Count == 0)
                Close();
            return _isClosed;
        }
    }

    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            Charge();
            _nextWrite?.Abandon();
            Reader.DropLeftover();
            _resources.Deadlines.Remove(this);
            _resources.Deadlines.Remove(Indexer);
            WakeAll();
        }
    }

    /// <summary>For a local store, whose fetches watch no partition.</summary>
    public void OnAppended()
    {
        lock (_gate)
            WakeAll();
        Indexer.Schedule();
    }

    /// <summary>Runs a timer's step. An exception quarantines the replica, if there is one.</summary>
    public void Guard<T>(Action<T> step, T argument)
    {
        if (Store.Partition is { } partition)
            partition.Guard(step, argument);
        else
            step(argument);
    }

    protected internal override void Expired() => Guard(static share => share.OnTimer(), this);

    /// <summary>A local store commits at once.</summary>
    private void Apply(DeliveryMachine machine)
    {
        Store.Free(machine.Ledger, machine.Changes);
        machine.Changes.Clear();
        machine.Repeats.Possible.Remove(0, machine.Ledger.Start);
    }

    public bool Has(Func<DeliveryMachine, bool> condition)
    {
        using (Enter(out DeliveryMachine? machine))
            return machine is not null && condition(machine);
    }

    private void Install(ShareLedger? ledger)
    {
        ledger?.SoleConsumer ??= _machine?.Ledger.SoleConsumer;
        (_machine, _isReplaced) = (ledger is null ? null : new(ledger, Counts, _resources.MaxEntries), true);
        WakeAll();
    }

    private void OnTimer()
    {
        using (Enter(out _))
        {
            _timerDue = long.MaxValue;
            Reader.DropLeftover();
            WakeAll();
            if (!Store.IsAttached)
            {
                Arm(0);
                return;
            }
        }

        _ = Flush();
    }

    private void Advance(DeliveryMachine machine)
    {
        // A transient queue ends when its broker is cut off, so a pause would save nothing.
        bool mayBeStale = IsReplicated && !_resources.Discards.Allows(Store.Id);
        QueueRules config = Config;
        if (machine.PauseDiscards(mayBeStale && !(config.KeepsFailedRecords && _resources.HasQuorumExited())))
            Arm(0);
        if (config != machine.Config && IsReplicated)
            machine.Ledger.ConfigIndex = Math.Max(machine.Ledger.ConfigIndex, _configImage!.Index);
        machine.Configure(config, Kind.OwnsRecords);
        machine.Retries.KeepsLetters = machine.Ledger.TakesDeadLetters && Kind.HoldsDeadLetters;
        machine.Ledger.SelectForm();
        LimitMemory(machine);
        if (_resources.Skipped - _skipped is { Ticks: > 0 } skipped)
        {
            machine.Locks.Shorten((long)skipped.TotalMilliseconds, _resources.Renewing);
            _skipped += skipped;
        }

        machine.Advance(_resources.Now, Uptime);
        foreach (OffsetGap gap in _offsetGaps.All)
        {
            if (gap.End > machine.Ledger.Start)
                machine.Skip(gap.First, gap.End);
        }

        if (machine.MoveLogStart(Store.LogStart) is > 0 and long removed)
            QueueLog.RecordsRemoved(_resources.Logger, Store.Id, removed, Group);
        Charge();
        machine.IsOverBudget = _budget.IsFull;
        machine.IsExhausted = _budget.IsExhausted;

        // Nothing else wakes a fetch when another share-partition frees entries.
        if (machine.IsSaturated && _waiters.Count > 0)
            Arm(BudgetRetryMs);
        if (machine.IsSaturated && !_wasSaturated)
            QueueLog.Saturated(_resources.Logger, Store.Id, Group);
        _wasSaturated = machine.IsSaturated || (_wasSaturated && _budget.IsHalfFull);
    }

    private void LimitMemory(DeliveryMachine machine)
    {
        LeaderMemory memory = _resources.LeaderMemory;
        if (machine.Index is { } index)
            index.LimitUnpacked(memory.LimitFor(index.Entries) / 8);
        if (machine.Ids is { } ids)
        {
            long entries = Math.Min(memory.LimitFor(machine.DerivedEntries), _resources.MaxEntries / 2) / 4 * 3;
            long fitting = Math.Min(entries / RecentIds.EntriesPerId, _budget.HasSpare ? int.MaxValue : ids.Count);
            ids.Limit = (int)Math.Max(fitting, RecentIds.Guaranteed);
            if (ids.End >= Limit)
                ids.Advance(_resources.Now - RecentIds.MaxLatenessMs, Uptime);
        }

        if (machine.Config.LocksByMemory)
            machine.Allowance.MaxExtra = _budget.HasSpare ? memory.LimitFor(machine.Allowance.Extra) / 2 : 0;
    }

    /// <summary>Reports the machine's size to the budgets, and its length to the partition.</summary>
    private void Charge()
    {
        DeliveryMachine? machine = _isClosed ? null : _machine;
        int entries = (machine?.Entries + machine?.IndexEntries) ?? 0;
        int optional = (machine?.DerivedEntries + machine?.Allowance.Extra) ?? 0;
        _budget.Add(working: entries - _charged);
        _resources.LeaderMemory.Add(optional - _chargedToLeader);
        (_charged, _chargedToLeader) = (entries, optional);
        if (Group == Topic)
        {
            bool isLimited = Store.Terms.MaxLength is not null && !_isClosed && Store.IsAttached;
            Store.Partition?.NotWaiting = isLimited ? BacklogCounter.NotWaiting(this, machine) : -1;
        }
    }

    private byte[] TakeChanges()
    {
        lock (_gate)
        {
            byte[] changes = Encode(_nextWrite!);
            (_nextWrite, _isProposed) = (null, false);
            return changes;
        }
    }

    private byte[] Encode(ShareWrite write)
    {
        byte[] changes = _isReplaced || _machine is null
            ? LedgerCodec.Replace(Group, _machine?.Ledger)
            : LedgerCodec.Update(Group, _machine.Ledger, _machine.Changes);
        _machine?.Changes.Clear();
        _machine?.Repeats.Writing(write.Committed);
        (_isReplaced, _isSoleChanged) = (false, false);
        return changes;
    }

    // The timer is never postponed, so it also wakes fetches for events that another caller handled first.
    private void Arm(long delayMs)
    {
        if (_isClosed || delayMs == long.MaxValue)
            return;
        Deadlines deadlines = _resources.Deadlines;
        long due = deadlines.After(TimeSpan.FromMilliseconds(Math.Clamp(delayMs, 0, MaxTimerMs) + TimerSlackMs));
        if (due >= _timerDue)
            return;
        deadlines.Remove(this);
        deadlines.Add(this, _timerDue = due);
    }

    /// <summary>Since an uptime, or since a later fetch of a session that skips this share-partition.</summary>
    private long IdleMsSince(long uptime) =>
        _watches is { Count: > 0 } ? _watches.Min(each => IdleMsSince(uptime, each)) : Uptime - uptime;

    private long IdleMsSince(long uptime, QuietWatch watch) => watch.IsFetching
        ? 0
        : Math.Min(Uptime - uptime, (long)_resources.Deadlines.Since(watch.FetchedAt).TotalMilliseconds);

    private void WakeIfReady()
    {
        if (_waiters.Count > 0 && _machine is not null && _machine.TryFindReady(0, Limit, out _))
            WakeAll();
        else
            WakeWatches();
    }

    private void WakeWatches()
    {
        if (_watches is not { Count: > 0 } || IsDrained)
            return;
        foreach (QuietWatch watch in _watches)
            watch.Wake();
    }

    private void WakeAll()
    {
        foreach (PartitionWaiter waiter in _waiters)
            waiter.Wake();
        WakeWatches();
    }
}
