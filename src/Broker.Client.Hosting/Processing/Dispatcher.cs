using System.Threading.Channels;
using Broker.Client.Consuming;
using Broker.Client.Handling;
using Broker.Model;

namespace Broker.Client.Hosting.Processing;

/// <summary>
/// Starts one consumer's records in parallel, oldest first, and stores the offsets that are safe to commit, or
/// leaves that to an <see cref="OutputCommitter"/>. A full partition is paused, so the read loop never blocks and the
/// member stays in its group. Thread-safe.
/// </summary>
internal sealed class Dispatcher(ConsumerControl consumer, HandlerOptions options, TimeProvider clock)
{
    /// <summary>The circuit breaker needs this many failing records to see that most of them fail.</summary>
    private const int MinFailing = 16;

    private static readonly TimeSpan CancellationGrace = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<TopicPartition, PartitionWindow> _windows = [];
    private readonly SemaphoreSlim _slots = new(options.MaxConcurrency);
    private readonly Channel<PendingRecord> _ready = Channel.CreateUnboundedPrioritized<PendingRecord>(
        new() { Comparer = Comparer<PendingRecord>.Create((left, right) => left.Sequence.CompareTo(right.Sequence)) });
    private readonly HashSet<PartitionWindow> _failing = [];
    private readonly HashSet<PartitionWindow> _parked = [];
    private readonly Signal _finished = new(clock);
    private long _sequence;
    private long _steps;

    public CircuitBreaker? Breaker { get; init; }

    private CallSlots Calls => field ??= new(options, _windows.Values, clock);

    public string? DescribeStall()
    {
        lock (_lock)
            return Calls.DescribeStall();
    }

    /// <summary>Null while every record waits for a backoff or the circuit; otherwise a count that grows.</summary>
    public long? FindWork()
    {
        lock (_lock)
        {
            bool mayStart = Breaker is not { IsOpen: true };
            return Breaker is { IsProbing: true } || (mayStart && _ready.Reader.Count > 0)
                || _windows.Values.Any(window =>
                    window.Calls > 0 || window.First is { IsDone: true } || (mayStart && window.HasDueRetry))
                    ? _steps
                    : null;
        }
    }

    public Task AssignAsync(IEnumerable<TopicPartition> partitions)
    {
        lock (_lock)
        {
            foreach (TopicPartition partition in partitions)
                _windows[partition] = new PartitionWindow(partition, options.Ordering);
        }

        return Task.CompletedTask;
    }

    public void Add(ConsumedRecord<byte[], byte[]> raw)
    {
        lock (_lock)
        {
            PartitionWindow window = _windows[raw.Partition];
            PendingRecord record = new(raw, window, _sequence++);
            if (window.Add(record))
                _ready.Writer.TryWrite(record);
            if (Fullness(window) >= 1)
            {
                window.IsPaused = true;
                consumer.Pause(window.Partition);
            }
        }
    }

    /// <summary>None of them starts before all are added.</summary>
    public void AddRange(ConsumedBatch<byte[], byte[]> batch)
    {
        lock (_lock)
        {
            foreach (ConsumedRecord<byte[], byte[]> raw in batch)
                Add(raw);
        }
    }

    /// <summary>Starts records until it is cancelled.</summary>
    public async Task RunAsync(RecordProcessor processor, CancellationToken token)
    {
        while (true)
        {
            await _ready.Reader.WaitToReadAsync(token).ConfigureAwait(false);
            CallPermit permit = Breaker is null ? default : await Breaker.EnterAsync(null, token).ConfigureAwait(false);
            await _slots.WaitAsync(token).ConfigureAwait(false);
            if (permit.IsProbe)
                PreferLeastFailing();

            // A record that must wait does not use up the rate.
            bool isReady = options.RateLimit is null || HasNext();
            if (isReady)
                await processor.Rate.WaitAsync(token).ConfigureAwait(false);
            if (isReady && StartNext() is { } record)
            {
                _ = Task.Run(() => ProcessAsync(processor, record, permit), CancellationToken.None);
                continue;
            }

            _slots.Release();
            Breaker?.Return(permit);
        }
    }

    /// <summary>Frees a failed record's slot while it waits for a retry or for its dead letter.</summary>
    public void Suspend(PendingRecord record)
    {
        lock (_lock)
        {
            if (!record.HasFailed)
                record.Window.Failing++;
            _failing.Add(record.Window);
            record.HasFailed = record.IsSuspended = true;
            Change(record.Window, -1);
            if (Breaker is { IsOpen: true })
                RequeueDeferred(_failing);
        }

        _slots.Release();
    }

    /// <summary>Completes with the record that waits for this one.</summary>
    public Task<PendingRecord> WhenFollowed(PendingRecord record)
    {
        lock (_lock)
        {
            return record.NextOfKey is { } next
                ? Task.FromResult(next)
                : (record.Followed ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    public async Task ResumeAsync(PendingRecord record, CancellationToken token)
    {
        PartitionWindow window = record.Window;
        lock (_lock)
            window.WaitingRetries++;
        try
        {
            while (true)
            {
                await _slots.WaitAsync(token).ConfigureAwait(false);
                Task changed;
                lock (_lock)
                {
                    if (Calls.Admits(window))
                    {
                        record.IsSuspended = false;
                        Calls.Change(window, 1);
                        return;
                    }

                    changed = Calls.Changed;
                }

                _slots.Release();
                await changed.WaitAsync(token).ConfigureAwait(false);
            }
        }
        finally
        {
            lock (_lock)
            {
                window.WaitingRetries--;
                Change(window, 0);
            }
        }
    }

    /// <summary>Gives up partitions. Returns false if the timeout or the token cancelled unfinished work.</summary>
    public async Task<bool> DrainAsync(
        IEnumerable<TopicPartition> partitions, TimeSpan timeout, CancellationToken abort)
    {
        PartitionWindow[] windows;
        Task drained;
        lock (_lock)
        {
            windows = [.. partitions.Where(_windows.ContainsKey).Select(partition => _windows[partition])];
            drained = Task.WhenAll(windows.Select(window => window.DrainAsync()));
        }

        await drained.WaitAsync(timeout, clock, abort).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        bool isComplete = drained.IsCompleted;
        lock (_lock)
        {
            foreach (PartitionWindow window in windows)
            {
                if (window.Closed.IsCancellationRequested)
                    continue;
                if (!options.IsExactlyOnce)
                    consumer.StoreCompleted(window.Partition, window.Completed);
                window.Close();
                _windows.Remove(window.Partition);
                _parked.Remove(window);
                Change(window, 0);
            }

            DropClosed();
        }

        await drained.WaitAsync(CancellationGrace, clock, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return isComplete;
    }

    /// <summary>Up to this many records whose output can be committed, from the oldest partition on.</summary>
    public FinishedRecords[] Finished(int limit)
    {
        List<FinishedRecords> all = [];
        lock (_lock)
        {
            foreach (PartitionWindow window in _windows.Values
                .Where(each => each.First is { IsDone: true }).OrderBy(each => each.First!.Sequence))
            {
                all.Add(window.Finished(limit));
                if ((limit -= all[^1].Records.Length) == 0)
                    break;
            }
        }

        return [.. all];
    }

    public ValueTask WaitForFinishedAsync(CancellationToken token) =>
        _finished.WaitAsync(Timeout.InfiniteTimeSpan, token);

    public void Committed(FinishedRecords[] finished)
    {
        lock (_lock)
        {
            foreach ((PartitionWindow window, PendingRecord[] records, _) in finished)
            {
                if (window.Closed.IsCancellationRequested)
                    continue;
                window.Advance(records.Length);
                RequeueDeferred([window]);
                ResumeIfHalfEmpty(window);
                Change(window, 0);
            }
        }
    }

    // Otherwise each rebalance would add to the queue while all handlers are stuck.
    private void DropClosed() =>
        TakeReady().FindAll(record => !record.Window.Closed.IsCancellationRequested).ForEach(MakeReady);

    /// <summary>A run of bad records in one partition must not take the probes that another would pass.</summary>
    private void PreferLeastFailing()
    {
        lock (_lock)
        {
            List<PendingRecord> ready = TakeReady();
            int fewest = ready.Min(record => (int?)record.Window.Failing) ?? 0;
            foreach (PendingRecord record in ready)
            {
                if (record.Window.Failing > fewest)
                    record.Window.Deferred.Add(record);
                else
                    MakeReady(record);
            }
        }
    }

    private List<PendingRecord> TakeReady()
    {
        List<PendingRecord> all = [];
        while (_ready.Reader.TryRead(out PendingRecord? record))
            all.Add(record);
        return all;
    }

    private void MakeReady(PendingRecord record) => _ready.Writer.TryWrite(record);

    /// <summary>Sets records aside until the first of the queue may start.</summary>
    private bool HasNext()
    {
        lock (_lock)
        {
            while (_ready.Reader.TryPeek(out PendingRecord? record))
            {
                PartitionWindow window = record.Window;
                if (IsThrottled(window) || (HasFullOutput(window) && record != window.First))
                {
                    window.Deferred.Add(record);
                }
                else if (window.WaitingRetries > 0 || !Calls.Admits(window))
                {
                    window.Parked.Enqueue(record, record.Sequence);
                    _parked.Add(window);
                }
                else
                {
                    return true;
                }

                _ready.Reader.TryRead(out _);
            }

            return false;
        }
    }

    private PendingRecord? StartNext()
    {
        lock (_lock)
        {
            while (HasNext() && _ready.Reader.TryRead(out PendingRecord? record))
            {
                if (!record.Window.TryStart(record))
                    continue;
                Change(record.Window, 1);
                return record;
            }

            return null;
        }
    }

    // Each parked partition gets only its first record back, and the next one when that starts.
    private void Change(PartitionWindow window, int calls)
    {
        _steps++;
        Calls.Change(window, calls);
        foreach (PartitionWindow parked in _parked)
            _ready.Writer.TryWrite(parked.Parked.Dequeue());
        _parked.RemoveWhere(static each => each.Parked.Count == 0);
    }

    private async Task ProcessAsync(RecordProcessor processor, PendingRecord record, CallPermit permit)
    {
        Task<int> processing = processor.ProcessAsync(BatchFrom(record, processor.MaxBatchRecords), permit, this);
        await ((Task)processing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        int processed = processing.IsCompletedSuccessfully ? await processing.ConfigureAwait(false) : 0;
        lock (_lock)
        {
            if (processed > 0 && !record.Window.Closed.IsCancellationRequested)
                Complete(record, processed);
            else
                record.Window.Abandon(record);
            if (record.HasFailed)
                EndFailure(record.Window);
            Change(record.Window, record.IsSuspended ? 0 : -1);
        }

        if (!record.IsSuspended)
            _slots.Release();
    }

    /// <summary>
    /// Limits failing records, so that an outage of the handler's database does not use up the attempts of the whole
    /// buffer. One bad record never throttles its partition. An open circuit takes over this job, and needs untried
    /// records for its probes.
    /// </summary>
    private bool IsThrottled(PartitionWindow window) =>
        window.Failing > 1 && Breaker is not { IsOpen: true }
        && window.Failing * _failing.Count >= Math.Max(options.MaxConcurrency, MinFailing);

    private bool HasFullOutput(PartitionWindow window) =>
        window.OutputBytes * _windows.Count >= options.MaxBufferedBytes;

    private void EndFailure(PartitionWindow window)
    {
        if (--window.Failing == 0)
            _failing.Remove(window);
        RequeueDeferred(_failing.Append(window));
    }

    private void RequeueDeferred(IEnumerable<PartitionWindow> windows)
    {
        foreach (PartitionWindow freed in windows.Where(each => !IsThrottled(each)))
        {
            freed.Deferred.ForEach(MakeReady);
            freed.Deferred.Clear();
        }
    }

    private PendingRecord[] BatchFrom(PendingRecord first, int maxRecords)
    {
        if (maxRecords == 1)
            return [first];
        lock (_lock)
            return first.Window.BatchFrom(first, maxRecords);
    }

    private void Complete(PendingRecord first, int count)
    {
        (PartitionWindow window, PendingRecord? successor) = (first.Window, first);
        for (int i = 0; i < count && successor is { } record; i++)
        {
            if (i > 0)
                window.Include();
            window.Complete(record);
            (successor, record.NextOfKey) = (record.NextOfKey, null);
        }

        if (options.IsExactlyOnce)
            _finished.Set();
        else if (window.Advance() is { } next)
            consumer.StoreOffset(window.Partition, next);
        if (successor is not null)
            _ready.Writer.TryWrite(successor);
        ResumeIfHalfEmpty(window);
    }

    private void ResumeIfHalfEmpty(PartitionWindow window)
    {
        if (!window.IsPaused || Fullness(window) > 0.5)
            return;
        window.IsPaused = false;
        consumer.Resume(window.Partition);
    }

    /// <summary>The used fraction of the partition's share of the buffer.</summary>
    private double Fullness(PartitionWindow window) => _windows.Count
        * Math.Max((double)window.Count / options.MaxBufferedRecords, (double)window.Bytes / options.MaxBufferedBytes);
}
