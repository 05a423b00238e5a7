using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Server.Queues.State;

/// <summary>
/// The delivery rules of one share group in one partition, on the leader. It does no I/O and reads no clock: the
/// caller supplies the time and the log's contents, and replicates <see cref="Changes"/>. Not thread-safe.
/// </summary>
internal sealed class DeliveryMachine
{
    /// <summary>How often work that waits for the end of a pause is tried again.</summary>
    public const int PauseRetryMs = 500;

    private const int MaxErrors = 4_096;

    /// <summary>The budget for share-partitions covers this much of the derived sets.</summary>
    private const int BaseEntries = 16;

    private readonly TransactionHolds _holds;
    private readonly ReadySet _ready;
    private readonly ReturnWatch _returns;
    private readonly BackoffWatch _backoffs = new();
    private readonly DeliveryCounts _counts;
    private readonly int _maxEntries;
    private long _now;
    private long _uptime;
    private long _logStart;
    private bool _isQueue;

    // Fetches have taken records out of the ready set that a possibly stale config would have given up.
    private bool _hasWithheld;

    // No fetch has examined this offset or any later one.
    private long _frontier;

    // Unexamined offsets below the frontier: records that fetches passed over, or could not download.
    private readonly OffsetSet _passed = new();

    /// <param name="maxEntries">With this many runs and timers, no new records are examined until some finish.</param>
    /// <param name="gaps">The partition's, if the ledger is from an earlier leader.</param>
    public DeliveryMachine(ShareLedger ledger, DeliveryCounts counts, int maxEntries, OffsetGaps? gaps = null)
    {
        (Ledger, _counts, _maxEntries, _frontier) = (ledger, counts, maxEntries, ledger.FinishedEnd);
        _ready = new ReadySet(ledger, Locks) { Added = (first, end) => Index?.OnReady(first, end) };
        Failures = new FailedRecords(ledger, counts);
        Cuts = new BacklogCuts(this, _ready, Failures);
        Allowance = new LockAllowance(Locks, _ready);
        _returns = new ReturnWatch(ledger);
        _holds = new TransactionHolds(ledger, Locks, _ready, Retries, Failures, counts, NoteFinished);
        Searches = new SelectorSearches(maxEntries / 16);
        Repeats = new RepeatMarks(ledger);
        Succession = new LockSuccession(ledger, Locks, _ready, Repeats);
        foreach (OffsetRun<RecordState> run in ledger.Runs)
        {
            _frontier = Math.Max(_frontier, run.End);
            if (run.Value.IsDeadLetter)
                Failures.AddPending(run.First, run.End, run.Value);
        }

        // A leader finishes a gap at once, so the frontier does not show that a fetch has reached the records before.
        foreach (OffsetGap gap in gaps?.All ?? [])
        {
            if (ledger.Start < gap.First && gap.First < _frontier && ledger.At(gap.First - 1).Value == default)
                _passed.Add(ledger.Unfinished(ledger.Start, gap.First).Last().First, gap.First);
        }
    }

    public QueueRules Config => Retries.Config;

    /// <summary>Null unless the group is a queue's own, or its config reorders records.</summary>
    public BacklogIndex? Index { get; private set; }

    /// <summary>Null unless the group deduplicates. The indexer fills it, and fetches stay below its end.</summary>
    public RecentIds? Ids { get; private set; }

    public SelectorSearches Searches { get; }

    public LockAllowance Allowance { get; }

    public BacklogCuts Cuts { get; }

    public LockTable Locks { get; } = new();

    public RetryPolicy Retries { get; } = new();

    public FailedRecords Failures { get; }

    /// <summary>A record's own expiry cannot be stale, unlike the group's TTL.</summary>
    public bool MayExpire => !Retries.IsPaused || !Config.HasTtl;

    public RepeatMarks Repeats { get; }

    public LockSuccession Succession { get; }

    /// <summary>Includes the changes that are not committed yet.</summary>
    public ShareLedger Ledger { get; }

    /// <summary>The changes to the ledger since the caller last cleared this map.</summary>
    public RangeMap<RecordState> Changes { get; } = new();

    public RangeMap<RecordState> DeadLetters => Failures.DeadLetters;

    public long InFlight => Locks.Runs.Length;

    public long Delayed => _ready.DelayedAt(_now);

    public int Entries => Ledger.Entries + _ready.Timers;

    /// <summary>What the indexer has built.</summary>
    public int DerivedEntries => (Index?.Entries ?? 0) + (RecentIds.EntriesPerId * (Ids?.Count ?? 0));

    /// <summary>Where the indexer continues. Null if there is no index.</summary>
    public long? IndexedEnd => Index is null ? null : Math.Min(Index.End, DeduplicatedEnd);

    /// <summary>These count in the budget, but have limits of their own.</summary>
    public int IndexEntries => DerivedEntries + Searches.Entries + Allowance.Extra
        + Math.Max(0, _ready.Runs.Entries + _passed.Entries - BaseEntries);

    /// <summary>Whether the partition or the broker has used up its <see cref="ShareBudget"/>.</summary>
    public bool IsOverBudget { get; set; }

    /// <summary>Whether the reserve of the broker's budget is used too.</summary>
    public bool IsExhausted { get; set; }

    public bool IsSaturated => Entries >= _maxEntries
        || (IsOverBudget && Entries >= (IsExhausted ? ShareBudget.MinEntries : ShareBudget.GuaranteedEntries));

    public bool HasLoopingRecord => _returns.IsLooping(_uptime);

    /// <summary>Whether later records have lately spent long waiting for the retries of ungrouped ones.</summary>
    public bool WaitsForRetries => !Config.OvertakesRetries && _backoffs.IsLong(_now);

    public long? OldestHold => _holds.Oldest;

    public long UntilLockExpiry => InFlight == 0 ? long.MaxValue : Locks.NextExpiry - _uptime;

    public long UntilDue => Math.Min(
        _ready.NextDue == long.MaxValue ? long.MaxValue : _ready.NextDue - _now,
        _hasWithheld ? PauseRetryMs : long.MaxValue);

    // Delayed records add runs when they finish out of order, so an exhausted budget allows only the oldest records.
    private long SaturatedEnd => IsExhausted && Entries >= ShareBudget.GuaranteedEntries
        ? Math.Min(_frontier, Ledger.Start + Config.MaxRecordLocks)
        : _frontier;

    private long DeduplicatedEnd => Ids?.End ?? long.MaxValue;

    private long LockExpiry => _uptime + (long)Config.LockDuration.TotalMilliseconds;

    public void Configure(QueueRules config, bool isQueue)
    {
        bool keepsIndex = (config.Ordering, config.HasPriorities, config.ReadCommitted, config.TtlMs)
            == (Config.Ordering, Config.HasPriorities, Config.ReadCommitted, Config.TtlMs)
            && config.Deduplicates == Config.Deduplicates;
        keepsIndex &= (config.Declaration, config.MaxBytes) == (Config.Declaration, Config.MaxBytes);
        Failures.Rules = config;
        (Retries.Config, Allowance.Config, _isQueue) = (config, config, isQueue);
        Ids = config.Deduplicates ? Ids ?? new() : null;
        Ids?.WindowMs = config.DeduplicationWindowMs;
        if (!(isQueue || config.Reorders || config.Deduplicates))
            Index = null;
        else if (Index is null || !keepsIndex)
            Index = new BacklogIndex(Ledger, Locks, _ready);
    }

    /// <summary>
    /// During a pause, the records that the config would discard are neither delivered nor finished. Afterwards the
    /// current config decides.
    /// </summary>
    /// <returns>Whether such records have become ready again.</returns>
    public bool PauseDiscards(bool isPaused)
    {
        Retries.IsPaused = isPaused;
        if (isPaused || !_hasWithheld)
            return false;
        _hasWithheld = false;
        ForgetDelays();
        return true;
    }

    /// <summary>Kafka consumers of a plain, unordered share group keep Kafka's delivery counts.</summary>
    public bool MarksRepeats(Acquisition fetch) =>
        _isQueue || fetch.NeverExpires || Config.Ordering != ShareOrdering.None;

    /// <summary>Expires locks and ends backoffs.</summary>
    /// <param name="now">Unix milliseconds, for the times that outlive this leader.</param>
    /// <param name="uptime">Monotonic milliseconds, for locks.</param>
    public void Advance(long now, long uptime)
    {
        (_now, _uptime) = (now, uptime);
        _ready.EndBackoffs(now);
        if (uptime <= Locks.NextExpiry)
            return;

        Locks.NextExpiry = long.MaxValue;
        foreach (OffsetRun<RecordLock> run in Locks.Runs)
        {
            if (run.Value.Expiry < uptime && run.Value.Kind == LockKind.Unclaimed)
                Succession.Lapse(run);
            else if (run.Value.Expiry < uptime)
                Release(run, backsOff: true);
            else
                Locks.NextExpiry = Math.Min(Locks.NextExpiry, run.Value.Expiry);
        }
    }

    /// <summary>Finishes everything below the log start, and returns how many offsets were unfinished.</summary>
    public long MoveLogStart(long logStart)
    {
        _logStart = logStart;
        if (logStart <= Ledger.Start)
            return 0;

        long removed = Ledger.IsProvisional
            ? 0
            : Ledger.Unfinished(0, logStart).Sum(run => run.Value.Status == RecordStatus.Parked ? 0 : run.Length);
        foreach (OffsetRun<RecordLock> run in Locks.Runs.Within(0, logStart))
            Locks.Remove(run);
        DeadLetters.Remove(0, logStart);
        _passed.Remove(0, logStart);
        Store(Ledger.Start, logStart, RecordState.Finished);
        ForgetDelays();
        Failures.CountWithdrawn(DeliveryEvent.Removed, removed);
        return removed;
    }

    /// <summary>Makes the next fetches examine the delayed records again.</summary>
    public void ForgetDelays()
    {
        _ready.Rebuild();
        _ready.EndBackoffs(_now);
    }

    /// <summary>Finds the next offsets to read, if a lock is free.</summary>
    public bool TryFindReady(long from, long limit, out OffsetRun<bool> run)
    {
        bool isFound = _ready.Runs.TryFind(from, out run);

        // Skipped records count as new, so they wait for the budget too. The oldest do not: finishing them frees
        // budget.
        while (isFound && run.First < limit && IsSaturated && run.First - Ledger.Start >= Config.MaxRecordLocks
            && _passed.TryFind(run.First, out OffsetRun<bool> passed) && passed.First == run.First)
        {
            isFound = _ready.Runs.TryFind(passed.End, out run);
        }

        return isFound && Allowance.HasFree && run.First < DeduplicatedEnd
            && run.First < (IsSaturated ? Math.Min(limit, SaturatedEnd) : limit);
    }

    /// <summary>Finds the next offsets that a fetch should read in its current pass.</summary>
    public bool TryFindReady(long from, long limit, Acquisition fetch, out OffsetRun<bool> run)
    {
        while (TryFindReady(from, limit, out run))
        {
            long allowed = run.First;
            if (fetch.Picker?.TryFind(allowed, limit, out run) == false)
                return false;
            if (run.First == allowed || !IsSaturated)
                return true;
            from = run.First;
        }

        return false;
    }

    /// <summary>Starts a fetch, and limits it to a fair share if other members are fetching too.</summary>
    /// <param name="fetching">The members with a fetch in progress for the same selector, including this one.</param>
    /// <param name="limit">The end of the readable log.</param>
    public void Begin(Acquisition into, int maxRecords, bool completesBatch, List<string> fetching, long limit)
    {
        _ready.IsSelective = Index is { Reorders: true } || Searches.Entries > 0;
        _ready.EndDelays(_now);
        into.Config = Config;
        (int ceiling, int members, bool hasRivals) =
            Allowance.For(into, maxRecords, completesBatch ? 2L * maxRecords : maxRecords, fetching, limit);
        into.Picker = !Config.Reorders && into.Selector is null ? null : new(into, Ledger, Locks, _ready, Index)
        {
            KeepsOrder = Config is { Ordering: not ShareOrdering.None, OvertakesRetries: false } && into.IsSequential
                && members == 1 && into.Selector is null,
        };
        into.Picker?.Select(Searches, _uptime);
        into.Picker?.ShareGroups(hasRivals ? members : 1);
        (into.IsThrottled, into.Ceiling, into.Target) = (false, ceiling, Math.Min(ceiling, maxRecords));
        if (into.Picker?.FirstBackoff(0) is < long.MaxValue and long retry
            && _ready.Runs.TryFind(retry, out OffsetRun<bool> later) && later.First < limit)
        {
            _backoffs.Add(_now, Ledger.At(retry).Value.NotBefore);
        }
    }

    /// <summary>Finishes offsets without a deliverable record: gaps, control records and aborted records.</summary>
    public void Skip(long first, long end)
    {
        foreach (OffsetRun<bool> run in _ready.Runs.Within(first, end))
        {
            TakeReady(run.First, run.End);
            Store(run.First, run.End, RecordState.Finished);
        }
    }

    /// <summary>
    /// Like <see cref="Skip"/>. A search leaves indexed gaps to finish with the record before them: among unmatched
    /// records, each would take a run.
    /// </summary>
    public void SkipFor(Acquisition fetch, long first, long end)
    {
        if (first < end && (fetch.Selector is null || Index?.MarkOf(first) != IndexBlock.Gap))
            Skip(first, end);
    }

    /// <summary>Finishes the records that repeat a message id, unless they have been delivered.</summary>
    /// <param name="records">Those with an id, from <see cref="IndexedEnd"/> up to the end, in order.</param>
    public void Deduplicate(ReadOnlySpan<IdentifiedRecord> records, long end)
    {
        if (Ids is not { End: >= 0 } ids)
            return;
        Func<long, bool> isNew = offset => offset >= Ledger.Start && Ledger.At(offset).Value == default
            && !(Locks.Runs.TryFind(offset, out OffsetRun<RecordLock> locked) && locked.First == offset);
        foreach (IdentifiedRecord record in records)
        {
            long offset = record.Offset;
            if (offset < ids.End || !ids.Repeats(record, isNew(offset), isNew, _now, _uptime))
                continue;

            Withdraw(offset, offset + 1, RecordState.Finished);
            Failures.CountWithdrawn(DeliveryEvent.Deduplicated, 1);
        }

        ids.End = Math.Max(ids.End, end);
    }

    /// <inheritdoc cref="RecentIds.Find"/>
    public bool[]? FindIds(UInt128[] ids) => Ids?.Find(ids, _now);

    /// <summary>Extends the index up to an offset.</summary>
    /// <param name="records">All deliverable records from <see cref="IndexedEnd"/> to there, in order.</param>
    public void AddToIndex(ReadOnlySpan<ScheduledRun> records, long end)
    {
        long at = Index!.End;
        foreach (ScheduledRun scanned in records)
        {
            if (scanned.End <= at)
                continue;
            ScheduledRun run = scanned with { First = Math.Max(at, scanned.First) };
            IndexGap(at, run.First);
            if (Config.MaxBytes is { } maxBytes)
                (Index.Sizes ??= new(Ledger, maxBytes)).Add(run.First, run.End, run.BodyBytes);
            at = run.End;
            if (Ledger.Parked == 0 && run.First >= Ledger.FinishedEnd)
            {
                Index.Add(run);
                continue;
            }

            for (long first = Math.Max(run.First, Ledger.Start); first < run.End;)
            {
                OffsetRun<RecordState> known = Ledger.At(first);
                first = Math.Min(known.End, run.End);
                if (known.Value.Status is not (RecordStatus.Finished or RecordStatus.Parked))
                    Index.Add(run with { First = known.First, End = first });
            }
        }

        IndexGap(at, end);
        Index.End = Math.Max(at, end);
    }

    /// <summary>Expires records without a fetch. Returns whether any of them can still expire later.</summary>
    public bool Expire(in ScheduledRun records)
    {
        bool remains = false;
        foreach ((long first, long end, RecordState state) in Ledger.Unfinished(records.First, records.End))
        {
            bool isDue = MayExpire && records.Window.ExpiresAt <= _now && state.Status == RecordStatus.Available
                && !(_ready.BackingOff.TryFind(first, out var backoff) && backoff.First < end)
                && !(IsSaturated && first - Ledger.Start >= Config.MaxRecordLocks);
            remains |= !isDue && !state.IsDeadLetter && state.Status != RecordStatus.Parked;
            for (long at = first; isDue && at < end;)
            {
                bool isLocked = Locks.Runs.TryFind(at, out OffsetRun<RecordLock> locked) && locked.First < end;
                if ((isLocked ? locked.First : end) is var free && free > at)
                {
                    TakeReady(at, free);
                    Abandon(at, free, RecordStatus.Expired, state.Deliveries);
                }

                (at, remains) = (isLocked ? locked.End : end, remains || isLocked);
            }
        }

        return remains;
    }

    /// <summary>Finishes an offset without a record, if fetches have examined exactly the offsets before it.</summary>
    public bool SkipIfNext(long offset)
    {
        if (offset != _frontier)
            return false;
        Skip(offset, offset + 1);
        return true;
    }

    /// <summary>Acquires, delays or expires the ready records of a batch, until the fetch is full.</summary>
    /// <param name="records">The batch's deliverable records, in order.</param>
    public void Offer(in BatchExtent batch, ReadOnlySpan<ScheduledRun> records, Acquisition into)
    {
        if (_ready.Runs.TryFind(batch.First, out var next) && into.Count + batch.End - next.First <= into.Ceiling)
            into.Target = (int)Math.Max(into.Target, into.Count + batch.End - next.First);

        long end = batch.First;
        foreach (ScheduledRun scheduled in records)
        {
            SkipFor(into, end, scheduled.First);
            end = Math.Min(scheduled.End, Math.Max(scheduled.First, DeduplicatedEnd));
            if (scheduled.IsUnmatched)
                into.Picker!.Exclude(scheduled.First, end);
            for (long at = scheduled.First; TryFindOffered(at, end, into, out OffsetRun<bool> run);)
            {
                if (into.IsFull || into.Picker?.StopsAt(run.First, scheduled.Traits) == true)
                    return;
                at = Examine(scheduled with { First = run.First, End = Math.Min(run.End, end) }, batch, into);
                if (into.IsFull)
                    return;
            }

            if (end < scheduled.End)
                return;
        }

        SkipFor(into, end, batch.End);
    }

    /// <summary>Applies all of the acknowledgements or, with an error, none.</summary>
    public (ErrorCode Code, string? Message, RefusalReason? Reason) Acknowledge(
        string member, List<Acknowledgement> acknowledgements)
    {
        const string NoRenewal = "The group has share.renew.acknowledge.enable=false.";
        if (!Config.RenewEnabled && acknowledgements.Exists(static each => each.Type == AcknowledgeType.Renew))
            return (ErrorCode.InvalidRecordState, NoRenewal, RefusalReason.RenewalDisabled);
        if (Validate(member, acknowledgements, ignoreBelow: _logStart) is var (code, message))
            return (code, message, null);

        foreach (Acknowledgement each in acknowledgements)
        {
            foreach (OffsetRun<RecordLock> run in Locks.Runs.Within(each.First, each.Last + 1))
                Apply(each.Type, each.IsUnread, run);
            KeepError(each);
        }

        return default;
    }

    /// <summary>Replaces locks with holds that last until the transaction ends: all, or with an error none.</summary>
    /// <param name="added">Receives the holds, which the caller must append to the log in the same step.</param>
    public (ErrorCode Code, string? Message) Hold(
        string member, ProducerId producer, List<Acknowledgement> acknowledgements, RangeMap<Hold> added)
    {
        if (acknowledgements.Exists(each => each.Type is AcknowledgeType.Gap or >= AcknowledgeType.Renew))
            return (ErrorCode.InvalidRequest, "A transaction can only accept, release or reject records.");

        // Another member may have finished a record that is deleted by now, and its results must not be repeated.
        if (Validate(member, acknowledgements, ignoreBelow: 0) is { } error)
            return error;

        foreach (Acknowledgement each in acknowledgements)
        {
            _holds.Add(producer, each, added, _now, _uptime);
            KeepError(each);
        }

        return default;
    }

    /// <summary>Applies a marker. Returns whether records became available or dead letters.</summary>
    public bool EndTransaction(ProducerId producer, bool isCommit)
    {
        // A record that finishes may unblock the next of its group.
        bool hasGroups = Index is { Groups: > 0 };
        return Ledger.Holds.ContainsKey(producer) && (_holds.End(producer, isCommit, Changes) || hasGroups);
    }

    /// <summary>Releases the records of a member that has left.</summary>
    public void ReleaseAll(string member)
    {
        foreach (OffsetRun<RecordLock> run in Locks.Runs)
        {
            if (run.Value.Member == member)
                Release(Retries.Spare(run), backsOff: false);
        }
    }

    /// <summary>Unlocks records that were never sent, without counting a delivery.</summary>
    public void Cancel(Acquisition acquisition)
    {
        foreach (AcquiredRange range in acquisition.Ranges)
        {
            foreach (OffsetRun<RecordLock> run in Locks.Runs.Within(range.First, range.Last + 1))
            {
                bool isSame = run.Value.Deliveries == range.DeliveryCount
                    || (run.Value.Deliveries, range.DeliveryCount) is (1, 2);
                if (run.Value.Member != acquisition.Member || !isSame)
                    continue;
                Locks.Remove(run);
                _ready.Add(run.First, run.End);
            }
        }
    }

    /// <summary>Finishes or gives up unlocked records, which may also be backing off or delayed.</summary>
    /// <param name="outcome">Finished, parked or a pending dead letter.</param>
    public void Withdraw(long first, long end, RecordState outcome)
    {
        _ready.BackingOff.Remove(first, end);
        TakeReady(first, end);
        if (outcome.IsDeadLetter)
            Abandon(first, end, outcome.Status, outcome.Deliveries);
        else
            Store(first, end, outcome);
    }

    /// <summary>Makes the indexer start over, if there is an index.</summary>
    public void ResetIndex() => Index = Index is null ? null : new BacklogIndex(Ledger, Locks, _ready);

    /// <summary>Takes unfinished records out of delivery for good, and ends their locks. None may be held.</summary>
    public void Park(long first, long end, RecordState parked)
    {
        foreach (OffsetRun<RecordLock> run in Locks.Runs.Within(first, end))
            Locks.Remove(run);
        DeadLetters.Remove(first, end);
        Withdraw(first, end, parked);
        NoteFinished(first, end);
    }

    public void FinishDeadLetters(long first, long end)
    {
        foreach (OffsetRun<RecordState> run in DeadLetters.Within(first, end))
            Store(run.First, run.End, RecordState.Finished);
        DeadLetters.Remove(first, end);
    }

    /// <summary>Whether a set has an offset. Lowers the end to where that changes.</summary>
    private static bool StartsIn(RangeMap<bool> set, long first, ref long end)
    {
        if (!set.TryFind(first, out OffsetRun<bool> run))
            return false;
        end = Math.Min(end, run.First == first ? run.End : run.First);
        return run.First == first;
    }

    private bool TryFindOffered(long from, long end, Acquisition fetch, out OffsetRun<bool> run) =>
        fetch.Picker is { } picker
            ? picker.TryFind(from, end, out run)
            : _ready.Runs.TryFind(from, out run) && run.First < end;

    private void IndexGap(long first, long end)
    {
        if (first >= end)
            return;
        foreach (OffsetRun<RecordState> run in Ledger.Unfinished(first, end))
        {
            if (run.Length >= IndexBlock.Size || Ledger.IsFinished(run.First - 1, run.First))
                Skip(run.First, run.End);
            else if (run.Value == default && _ready.Runs.TryFind(run.First, out var ready) && ready.First == run.First)
                Index!.AddGap(run.First, Math.Min(run.End, ready.End));
        }
    }

    private void KeepError(in Acknowledgement failure)
    {
        if (WorkerError.Truncate(failure.Error) is not { } text)
            return;
        foreach (OffsetRun<RecordState> run in Ledger.Unfinished(failure.First, failure.Last + 1))
        {
            if (run.Value.Status != RecordStatus.Available && Ledger.Errors.Count < MaxErrors && !IsSaturated)
                Ledger.Errors.Set(run.First, run.End, new WorkerError(text));
        }
    }

    /// <summary>Handles a prefix of ready records that share one state, and returns its end.</summary>
    private long Examine(in ScheduledRun run, in BatchExtent batch, Acquisition into)
    {
        OffsetRun<RecordState> known = Ledger.At(run.First);
        (long first, long end, int deliveries) = (run.First, Math.Min(run.End, known.End), known.Value.Deliveries);
        if (!into.Expires && (run.Window.ExpiresAt <= _now
            ? !MayExpire || (into.Config ?? Config) != Config
            : deliveries >= Retries.DeliveryLimit && !Retries.MayExhaust))
            _hasWithheld = true;
        else if (run.Window.ExpiresAt <= _now || into.Expires)
            Abandon(first, end, RecordStatus.Expired, deliveries);
        else if (deliveries >= Retries.DeliveryLimit)
            Abandon(first, end, RecordStatus.Exhausted, deliveries);
        else if (deliveries == 0 && run.Window.DeliverAt > _now)
            _ready.Delay(first, end, Math.Min(run.Window.DeliverAt, run.Window.ExpiresAt), batch, _now);
        else
            end = Acquire(first, end, deliveries, Math.Max(batch.Records, known.End - first), into);
        TakeReady(first, end);
        return end;
    }

    private long Acquire(long first, long end, int deliveries, long neighbours, Acquisition into)
    {
        bool isSuspect = into.CanIsolate && StartsIn(Retries.Suspects, first, ref end);
        Retries.Throttle(into, deliveries, neighbours, isSuspect);
        if (into.IsFull)
            return first;

        end = Math.Min(end, first + into.Target - into.Count);
        bool mayRepeat = deliveries == 0 && MarksRepeats(into) && StartsIn(Repeats.Possible, first, ref end);
        long expiry = into.NeverExpires ? long.MaxValue : LockExpiry;
        Locks.Add(first, end, new(into.Member, deliveries + 1, expiry, into.Kind) { Consumer = into.Consumer });
        into.Add(first, end, mayRepeat ? 2 : deliveries + 1);
        into.IsIsolated = isSuspect;
        into.Picker?.Took(first, end);
        if (deliveries > 0)
            _counts.Add(DeliveryEvent.Redelivered, end - first);
        return end;
    }

    /// <param name="ignoreBelow">Offsets below it need no lock.</param>
    private (ErrorCode, string?)? Validate(string member, List<Acknowledgement> acknowledgements, long ignoreBelow)
    {
        long previous = -1;
        foreach (Acknowledgement each in acknowledgements)
        {
            if (Validate(member, each, previous, ignoreBelow) is { } error)
                return error;
            previous = each.Last;
        }

        return null;
    }

    private (ErrorCode, string?)? Validate(string member, in Acknowledgement each, long previous, long ignoreBelow)
    {
        if (each.First <= previous || each.Last < each.First || each.Last == long.MaxValue
            || each.Type is (< AcknowledgeType.Gap or > AcknowledgeType.Renew) and not AcknowledgeType.Interrupt)
        {
            return (ErrorCode.InvalidRequest, "Acknowledgements need a known type and ascending, distinct offsets.");
        }

        if (Locks.HoldsAll(member, Math.Max(each.First, ignoreBelow), each.Last + 1))
            return null;

        return each.Last >= _frontier && Locks.HeldBy(member) > 0
            ? (ErrorCode.InvalidRequest, $"Offset {each.Last} is beyond the acquired records.")
            : (ErrorCode.InvalidRecordState, $"The member does not hold all of offsets {each.First} to {each.Last}: "
                + "a lock expired, the leader changed, or a record was already acknowledged.");
    }

    private void Apply(AcknowledgeType type, bool isUnread, in OffsetRun<RecordLock> run)
    {
        if (type == AcknowledgeType.Interrupt || (type == AcknowledgeType.Release && isUnread))
            _returns.Add(run.First, _uptime);
        if (type == AcknowledgeType.Interrupt)
        {
            Succession.Lapse(run);
            return;
        }

        if (type == AcknowledgeType.Release && !isUnread)
        {
            Release(run, backsOff: true);
            return;
        }

        Locks.Remove(run);
        if (type == AcknowledgeType.Renew)
            Locks.Add(run.First, run.End, run.Value with { Expiry = Math.Max(run.Value.Expiry, LockExpiry) });
        else if (type == AcknowledgeType.Release)
            _ready.Add(run.First, run.End);
        else if (type == AcknowledgeType.Reject)
            Abandon(run.First, run.End, RecordStatus.Rejected, run.Value.Deliveries);
        else
            Store(run.First, run.End, RecordState.Finished);
        if (type == AcknowledgeType.Accept)
            _counts.Add(DeliveryEvent.Accepted, run.Length);
    }

    private void Release(in OffsetRun<RecordLock> run, bool backsOff)
    {
        Locks.Remove(run);
        RecordState state = Retries.AfterFailure(run.Value, backsOff, _now);
        if (state.IsDeadLetter)
        {
            Abandon(run.First, run.End, state.Status, state.Deliveries);
            return;
        }

        Store(run.First, run.End, state);
        _ready.Add(run.First, run.End, state.NotBefore);
    }

    private void Abandon(long first, long end, RecordStatus reason, int deliveries)
    {
        RecordState state = Retries.Discards ? RecordState.Finished : new(reason, deliveries);
        Store(first, end, state);
        Failures.Add(first, end, reason, state);
    }

    private void TakeReady(long first, long end)
    {
        _ready.Runs.Remove(first, end);
        if (first < _frontier)
            _passed.Remove(first, end);
        else if (Math.Max(_frontier, _logStart) is var reached && first > reached)
            _passed.Add(reached, first);
        _frontier = Math.Max(_frontier, end);
    }

    private void Store(long first, long end, RecordState state)
    {
        Ledger.Set(first, end, state);
        Changes.Set(first, end, state);
        if (state == RecordState.Finished)
            NoteFinished(first, end);
    }

    private void NoteFinished(long first, long end)
    {
        Retries.Suspects.Remove(first, end);
        Skip(end, Index?.Finish(first, end) ?? end);
    }
}
