using Broker.Client.Producing;
using Broker.Model;

namespace Broker.Client.Hosting.Processing;

/// <summary>
/// One partition's records from the first uncommitted one on, guarded by the dispatcher's lock. A partition that is
/// assigned again gets a new window, so a late handler can't affect the new assignment's offsets.
/// </summary>
internal sealed class PartitionWindow(TopicPartition partition, RecordOrdering ordering)
{
    private static readonly EqualityComparer<byte[]> ByContent = EqualityComparer<byte[]>.Create(
        (left, right) => left.AsSpan().SequenceEqual(right),
        key =>
        {
            HashCode hash = new();
            hash.AddBytes(key);
            return hash.ToHashCode();
        });

    private readonly Queue<PendingRecord> _records = [];
    private readonly Dictionary<byte[], PendingRecord> _lastOfKey = new(ByContent);
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _draining = new();
    private readonly CancellationTokenSource _closed = new();
    private Offset _end;
    private long _lastStarted = -1;
    private long _lastBatched = -1;
    private long _lastToStart = long.MaxValue;
    private int _running;
    private int _unstarted;

    public TopicPartition Partition => partition;

    public int Count => _records.Count;

    public long Bytes { get; private set; }

    /// <summary>The uncommitted output of its records that are done.</summary>
    public long OutputBytes { get; private set; }

    public PendingRecord? First => _records.TryPeek(out PendingRecord? first) ? first : null;

    public bool IsPaused { get; set; }

    /// <summary>The number of records that have failed and are not finished.</summary>
    public int Failing { get; set; }

    /// <summary>Records that are ready, but wait until fewer are failing, or output is committed.</summary>
    public List<PendingRecord> Deferred { get; } = [];

    /// <summary>The slots that its calls occupy.</summary>
    public int Calls { get; set; }

    /// <summary>The retries that wait for an unreserved slot. They precede new records.</summary>
    public int WaitingRetries { get; set; }

    /// <summary>Records that are ready, but wait for an unreserved slot, by sequence.</summary>
    public PriorityQueue<PendingRecord, long> Parked { get; } = new();

    public bool HasWaiting => _unstarted > 0 || IsPaused;

    /// <summary>Whether a failed record is about to be retried or dead-lettered.</summary>
    public bool HasDueRetry =>
        _records.Any(record => record is { IsSuspended: true, IsDone: false, Backoff: not { IsCompleted: false } });

    /// <summary>The processed records after the first unfinished one.</summary>
    public IEnumerable<Offset> Completed =>
        _records.Where(record => record.IsDone && !record.IsTruncated).Select(record => record.Raw.Offset);

    /// <summary>Cancelled when the member starts to give up the partition.</summary>
    public CancellationToken Draining => _draining.Token;

    /// <summary>Cancelled when results no longer count.</summary>
    public CancellationToken Closed => _closed.Token;

    /// <summary>Returns whether the record may start. If not, it follows an unfinished record of its key.</summary>
    public bool Add(PendingRecord record)
    {
        if (record.Raw.Offset < _end)
        {
            foreach (PendingRecord earlier in _records)
                earlier.IsTruncated |= earlier.Raw.Offset >= record.Raw.Offset;
        }

        _end = record.Raw.Offset + 1;
        _records.Enqueue(record);
        _unstarted++;
        Bytes += record.Size;
        if (KeyOf(record) is not { } key)
            return true;
        if (_lastOfKey.TryGetValue(key, out PendingRecord? previous))
        {
            previous.NextOfKey = record;
            previous.Followed?.TrySetResult(record);
        }

        _lastOfKey[key] = record;
        return previous is null;
    }

    public bool TryStart(PendingRecord record)
    {
        if (record.Sequence > _lastToStart)
            return false;
        _lastStarted = Math.Max(_lastStarted, record.Sequence);
        _unstarted--;
        _running++;
        return true;
    }

    /// <summary>A started record and those that wait for it. They stay unstarted until <see cref="Include"/>.</summary>
    public PendingRecord[] BatchFrom(PendingRecord first, int maxRecords)
    {
        List<PendingRecord> batch = [first];
        while (first.Sequence > _lastBatched && batch.Count < maxRecords && batch[^1].NextOfKey is { } next)
            batch.Add(next);

        // If one of them starts later, this batch has failed, and it goes alone.
        _lastBatched = Math.Max(_lastBatched, batch[^1].Sequence);
        return [.. batch];
    }

    /// <summary>Counts a record as started because its batch has succeeded, even during a drain.</summary>
    public void Include() => (_unstarted, _running) = (_unstarted - 1, _running + 1);

    /// <summary>Marks a record as processed. It stays in the window until <see cref="Advance"/>.</summary>
    public void Complete(PendingRecord record)
    {
        record.IsDone = true;
        foreach (OutgoingRecord output in record.Output)
            record.OutputBytes += RecordAdmission.SizeOf(output);
        OutputBytes += record.OutputBytes;
        if (record.NextOfKey is null && KeyOf(record) is { } key)
            _lastOfKey.Remove(key);
        _running--;
        StopAfter(_lastToStart);
    }

    public FinishedRecords Finished(int limit)
    {
        PendingRecord[] records = [.. _records.TakeWhile(record => record.IsDone).Take(limit)];
        return new(this, records, Array.FindLast(records, record => !record.IsTruncated)?.Raw.Offset + 1);
    }

    /// <summary>Removes the first records while they are done, and returns the offset after them, if any.</summary>
    public Offset? Advance(int limit = int.MaxValue)
    {
        Offset? next = null;
        for (; limit > 0 && First is { IsDone: true } first; limit--)
        {
            Bytes -= _records.Dequeue().Size;
            OutputBytes -= first.OutputBytes;
            next = first.IsTruncated ? next : first.Raw.Offset + 1;
        }

        StopAfter(_lastToStart);
        return next;
    }

    /// <summary>Leaves a record to the next owner. Later records can't be committed, so none of them starts.</summary>
    public void Abandon(PendingRecord record)
    {
        _running--;
        StopAfter(record.Sequence - 1);
    }

    /// <summary>Finishes all records up to the last started one, so that the next owner repeats none.</summary>
    public Task DrainAsync()
    {
        _ = _draining.CancelAsync();
        StopAfter(_lastStarted);
        return _drained.Task;
    }

    public void Close()
    {
        _ = _closed.CancelAsync();
        StopAfter(-1);
    }

    private void StopAfter(long sequence)
    {
        _lastToStart = Math.Min(_lastToStart, sequence);
        if (Draining.IsCancellationRequested && _running == 0 && !(First?.Sequence <= _lastToStart))
            _drained.TrySetResult();
    }

    private byte[]? KeyOf(PendingRecord record) => ordering switch
    {
        RecordOrdering.Key => record.Raw.Key,
        RecordOrdering.Partition => [],
        _ => null,
    };
}

/// <summary>The first records of a window, all of which are done.</summary>
/// <param name="Next">The offset to commit with them; null if they were all truncated.</param>
internal sealed record FinishedRecords(PartitionWindow Window, PendingRecord[] Records, Offset? Next);
