using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Server.Queues.State;
using Broker.Server.Timing;
using Broker.Storage;

namespace Broker.Server.Queues;

/// <summary>
/// Reads the log into a share-partition's <see cref="BacklogIndex"/>, and expires the records that it lists. It follows
/// the log in the background, so that a fetch has little to catch up on. Thread-safe.
/// </summary>
internal sealed class BacklogIndexer(SharePartition share, ShareBudget budget, QueueResources resources) : Deadline
{
    private const int ReadBytes = 256 << 10;
    private const int FollowMs = 50;

    /// <summary>An index may always grow to this size, so that its oldest groups proceed.</summary>
    private const int GuaranteedEntries = 512;

    /// <summary>Expiry rereads whole blocks, so it pauses in proportion to those that it must read again.</summary>
    private const int SweepBytesPerMs = 4 << 10;
    private const int PromptSweepBytesPerMs = 64 << 10;
    private const int MinSweepPauseMs = 1_000;

    /// <summary>The cleaner's next pass schedules a later expiry. It does not visit a local store.</summary>
    private const int MaxTimerMs = 30_000;

    /// <summary>After waiting so long for a new leader's index, fetches use the part that exists.</summary>
    private static readonly TimeSpan MaxCatchUp = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private long _timerDue = long.MaxValue;
    private bool _isRunning;
    private long _nextSweep;

    // Only the holder of _turns uses the fields after it.
    private readonly Turns _turns = new(1);
    private readonly BatchScanner _scanner = new(share, resources);
    private long? _behindSince;

    private delegate bool Visitor(DeliveryMachine machine, ReadOnlySpan<ScheduledRun> records, long end);

    /// <summary>Whether the memory budget keeps records out of the index.</summary>
    public bool IsFull
    {
        get
        {
            using (share.Enter(out DeliveryMachine? machine))
                return machine?.Index is { } index && index.End < share.Limit && !CanGrow(index);
        }
    }

    /// <summary>Whether the last background run threw. The cleaner's next pass repeats it.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>Whether jobs must be indexed without a consumer, even if that takes downloads.</summary>
    private bool HasPolicy => share.DropsOldest || share.Config.Deduplicates
        || share.Config is { TtlMs: not null } or { IsDeclared: true } or { IndexesRemoteRecords: true };

    public void Schedule(long withinMs = FollowMs)
    {
        lock (_gate)
        {
            long due = resources.Deadlines.After(TimeSpan.FromMilliseconds(withinMs));
            if (due >= _timerDue || !share.NeedsIndex)
                return;
            resources.Deadlines.Remove(this);
            resources.Deadlines.Add(this, _timerDue = due);
        }
    }

    /// <summary>Returns whether the index has all records that were readable at the call.</summary>
    /// <param name="delivery">The fetch whose budget the reads use, if any.</param>
    public async ValueTask<bool> CatchUpAsync(ShareDelivery? delivery)
    {
        long limit = share.Limit;
        for (int steps = 0; !Reaches(limit); steps++)
        {
            if (steps > 0)
                await Task.Yield();
            using LogSlices read = delivery?.NewRead() ?? new();
            if (!await ExtendAsync(read, limit, isAwaited: true))
                return Reaches(limit);
        }

        return true;
    }

    /// <summary>A background run that starts now, and expires records even if the last one has just done so.</summary>
    public async Task RunNowAsync(CancellationToken cancellation)
    {
        while (!TryStart())
            await Task.Delay(TimeSpan.FromMilliseconds(1), resources.Deadlines.Time, cancellation);
        _nextSweep = 0;
        await RunAsync();
    }

    protected internal override void Expired() => share.Guard(static indexer => indexer.OnTimer(), this);

    private void OnTimer()
    {
        lock (_gate)
            _timerDue = long.MaxValue;
        if (TryStart())
            _ = RunAsync();
        else
            Schedule();
    }

    private bool TryStart()
    {
        lock (_gate)
            return !_isRunning && (_isRunning = true);
    }

    private bool CanGrow(BacklogIndex index) => index.Entries < GuaranteedEntries
        || (budget.HasSpare
            && index.Entries < Math.Min(resources.LeaderMemory.LimitFor(index.Entries), resources.MaxEntries / 2));

    private bool Reaches(long limit)
    {
        using (share.Enter(out DeliveryMachine? machine))
            return !(machine?.IndexedEnd < limit);
    }

    private async Task RunAsync()
    {
        bool hasFailed = false;
        try
        {
            await Task.Yield();
            if (!share.ProvideState())
                return;

            long limit = share.Limit;
            for (bool continues = true; continues && !Reaches(limit); BacklogTrimmer.DropOverflow(share))
                continues = await InBackgroundAsync(read => ExtendAsync(read, limit, isAwaited: false));
            BacklogTrimmer.DropOverflow(share);
            await SweepAsync();
        }
        catch (OperationCanceledException)
        {
            // The broker is stopping.
        }
        catch (Exception error)
        {
            hasFailed = true;
            QueueLog.CleanupFailed(resources.Logger, error, share.Store.Id);
        }
        finally
        {
            lock (_gate)
                (_isRunning, HasFailed) = (false, hasFailed);
            if (!share.IsReplicated && (hasFailed || !Reaches(share.Limit)))
                Schedule(MinSweepPauseMs);
        }
    }

    private async Task<T> InBackgroundAsync<T>(Func<LogSlices, ValueTask<T>> step)
    {
        await resources.Indexing.EnterAsync(CancellationToken.None);
        try
        {
            await Task.Yield();
            using var read = new LogSlices();
            return await step(read);
        }
        finally
        {
            resources.Indexing.Leave();
            _ = share.Flush();
        }
    }

    /// <summary>Indexes one read. Returns whether the caller should continue.</summary>
    private async ValueTask<bool> ExtendAsync(LogSlices read, long limit, bool isAwaited)
    {
        using var turn = await _turns.EnterAsync(CancellationToken.None);
        if (!await FindWindowAsync())
            return false;
        BacklogIndex? index;
        RecentIds? ids;
        long from;
        using (share.Enter(out DeliveryMachine? machine))
        {
            (index, ids, from) = (machine?.Index, machine?.Ids, machine?.IndexedEnd ?? limit);
            if (index is null || from < 0 || from >= limit || !CanGrow(index)
                || (from < share.Store.LocalStart && from >= index.Demand && !HasPolicy))
            {
                return false;
            }
        }

        long reached = await VisitAsync(index, from, read, readsIds: ids is not null, (machine, records, end) =>
        {
            if (machine.Ids != ids)
                return false;
            machine.Deduplicate(_scanner.Ids, end);
            machine.AddToIndex(records, end);
            return CanGrow(index);
        });
        _behindSince = Reaches(limit) ? null : _behindSince ?? (isAwaited ? resources.Deadlines.Now : null);
        return reached > from
            && !(isAwaited && _behindSince is { } since && resources.Deadlines.Since(since) >= MaxCatchUp);
    }

    /// <summary>
    /// Makes the search for message ids start one window before the oldest unfinished record. False if that failed.
    /// </summary>
    private async ValueTask<bool> FindWindowAsync()
    {
        RecentIds ids;
        long start;
        using (share.Enter(out DeliveryMachine? machine))
        {
            if (machine?.Ids is not { } current)
                return true;
            if (current.End >= 0)
            {
                current.End = Math.Max(current.End, share.Store.LogStart);
                return true;
            }

            (ids, start) = (current, machine.Ledger.Start);
        }

        if (share.Store.Partition is { } partition)
        {
            await share.Reader.FindOldestAsync();
            long time = resources.Now - share.Reader.OldestAgeMs - ids.WindowMs - RecentIds.MaxLatenessMs;
            OffsetOutcome first = await partition.LookUpAsync(Math.Max(0, time), share.Term, readCommitted: false);
            if (first.Fault != PartitionFault.None)
                return false;
            start = first.Offset.Value < 0 ? start : Math.Min(start, first.Offset.Value);
        }

        using (share.Enter(out _))
            ids.End = Math.Max(start, share.Store.LogStart);
        return true;
    }

    /// <summary>Expires the indexed records that are due, unless it has just done so.</summary>
    public async Task SweepAsync()
    {
        BacklogIndex? index;
        long expiry;
        bool mayExpire;
        using (share.Enter(out DeliveryMachine? machine))
        {
            (index, expiry) = (machine?.Index, machine?.Index?.NextExpiry ?? long.MaxValue);
            mayExpire = machine is { MayExpire: true };
        }

        if (index is null)
            return;

        long wait = Math.Max(expiry - resources.Now, (long)resources.Deadlines.Until(_nextSweep).TotalMilliseconds);
        if (!mayExpire)
            wait = Math.Max(wait, DeliveryMachine.PauseRetryMs);
        if (wait <= 0)
        {
            long bytes = 0, started = resources.Now;
            for (long from = 0; FindExpired(index, from) is { } block; from = block.End)
                bytes += await ExpireAsync(index, block);
            using (share.Enter(out _))
                index.FindNextExpiry();

            // Declared queues serve as timers. An expired record that is locked must not make them spin.
            bool isPrompt = share.Config.IsDeclared && index.NextExpiry > started;
            wait = isPrompt ? bytes / PromptSweepBytesPerMs : Math.Max(bytes / SweepBytesPerMs, MinSweepPauseMs);
            wait = Math.Min(wait, MaxTimerMs);
            _nextSweep = resources.Deadlines.After(TimeSpan.FromMilliseconds(wait));
            share.RefreshSoon();
        }

        if (wait <= MaxTimerMs || (!share.IsReplicated && expiry < long.MaxValue))
            Schedule(Math.Min(wait, MaxTimerMs) + FollowMs);
    }

    private IndexBlock? FindExpired(BacklogIndex index, long from)
    {
        using (share.Enter(out DeliveryMachine? machine))
            return machine?.Index == index ? index.FindExpired(from, resources.Now) : null;
    }

    /// <summary>Expires a block's records and finds its next expiry. Returns the bytes read, if it has one.</summary>
    private async Task<long> ExpireAsync(BacklogIndex index, IndexBlock block)
    {
        long from, end, bytes = 0;
        using (share.Enter(out _))
        {
            (from, end) = (Math.Max(block.First, share.Start ?? 0), Math.Min(block.End, index.End));
            block.Expiry = long.MaxValue;
        }

        try
        {
            while (from < end && await InBackgroundAsync(ReadAsync) is var reached && reached > from)
                from = reached;
        }
        finally
        {
            using (share.Enter(out _))
                block.Expiry = from < end ? 0 : block.Expiry;
        }

        return block.Expiry < long.MaxValue ? bytes : 0;

        async ValueTask<long> ReadAsync(LogSlices read)
        {
            using var turn = await _turns.EnterAsync(CancellationToken.None);
            long next = await VisitAsync(index, from, read, readsIds: false, Visit);
            bytes += read.Bytes;
            return next;
        }

        bool Visit(DeliveryMachine machine, ReadOnlySpan<ScheduledRun> records, long reached)
        {
            foreach (ScheduledRun run in records)
            {
                if (run.Window.ExpiresAt < long.MaxValue && machine.Expire(run) && run.First < end)
                    block.Expiry = Math.Min(block.Expiry, run.Window.ExpiresAt);
            }

            return reached < end;
        }
    }

    /// <summary>Passes the records of one read to a visitor, until it declines. Returns the offset reached.</summary>
    private async ValueTask<long> VisitAsync(
        BacklogIndex index, long from, LogSlices read, bool readsIds, Visitor visit)
    {
        var classifier = new RecordClassifier(share.Config) { ReadsIds = readsIds };
        FetchOutcome outcome = await share.Reader.ReadAsync(from, ReadBytes, read, share.Config.ReadCommitted);
        if (outcome.Download is not null && HasPolicy)
            Schedule();
        if (outcome is not { Fault: PartitionFault.None, Download: null, Message: null })
            return from;

        try
        {
            foreach (ReadOnlyMemory<byte> batch in StoredBatches.In(read))
            {
                RecordBatchHeader header = RecordBatchHeader.Read(batch.Span);
                while (from < header.NextOffset.Value && StoredBatches.IsDeliverable(header, outcome.Aborted))
                {
                    from = await _scanner.ScanAsync(batch, Math.Max(from, header.BaseOffset.Value), classifier)
                        ?? header.NextOffset.Value;
                    if (!Visit(_scanner.Runs, from))
                        return from;
                }
            }
        }
        finally
        {
            _scanner.Trim();
        }

        if (read.NextOffset.Value > from)
            Visit([], from = read.NextOffset.Value);
        return from;

        bool Visit(ReadOnlySpan<ScheduledRun> records, long end)
        {
            using (share.Enter(out DeliveryMachine? machine))
                return machine?.Index == index && visit(machine, records, end);
        }
    }
}
