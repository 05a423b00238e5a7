using Broker.Model;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Queues.State;
using Broker.Storage;

namespace Broker.Server.Queues;

/// <summary>
/// The offsets of a partition that have no record to deliver, for one term of its leader. The replica reports each new
/// marker, so it reads only the older part of the log and aborted transactions, and each of them once. An offset that
/// it has not read counts as a record. Thread-safe.
/// </summary>
internal sealed class LogGaps
{
    private const int ReadBytes = 256 << 10;

    /// <summary>A longer backlog is not read, because that would push everything else out of the page cache.</summary>
    private const long MaxBacklogBytes = 1L << 30;

    /// <summary>Enough for 16 million offsets. Later ones stay unread until it has forgotten earlier ones.</summary>
    private const int MaxEntries = 1 << 16;

    /// <summary>So many entries stay even if no group needs them, because a count of dead letters may.</summary>
    private const int KeptEntries = 1 << 10;

    private readonly ShareReplica _replica;
    private readonly QueueResources _resources;
    private readonly Turns _turns = new(1);
    private readonly Lock _gate = new();
    private readonly OffsetSet _markers = new();
    private readonly OffsetSet _markersAndAborted = new();
    private readonly OffsetSet _unread = new();

    // The transactions that were aborted below this offset have been added to _unread.
    private Offset _abortsEnd;
    private long _markersEnd;

    /// <param name="unknownEnd">The replica will report all markers from this offset on.</param>
    public LogGaps(ShareReplica replica, long unknownEnd, QueueResources resources)
    {
        (_replica, _resources, _abortsEnd) = (replica, resources, replica.Partition.HighWatermark);
        _unread.Add(0, _markersEnd = unknownEnd);
        foreach (OffsetGap gap in replica.OffsetGaps.All)
            Add(gap.First, gap.End, isAborted: false);
    }

    /// <summary>Whether it has never had a gap. Takes no lock, because a length limit reads it for each job.</summary>
    public bool IsEmpty { get; private set; } = true;

    public void AddMarker(long offset)
    {
        lock (_gate)
        {
            if (_markersAndAborted.Entries < MaxEntries)
                Add(offset, offset + 1, isAborted: false);
            else
                _unread.Add(Math.Min(_markersEnd, offset), offset + 1);
            _markersEnd = offset + 1;
        }
    }

    /// <summary>
    /// Frees the gaps that every group has passed, unless they are few. At the limit, a lagging group loses its gaps
    /// too, so that the counts of the others stay exact.
    /// </summary>
    /// <param name="starts">Of the groups; at least one.</param>
    public void Trim(long[] starts)
    {
        lock (_gate)
        {
            if (_markersAndAborted.Entries > KeptEntries)
                Forget(_markersAndAborted.Entries < MaxEntries ? starts.Min() : starts.Max());
        }
    }

    public void Forget(long below)
    {
        lock (_gate)
        {
            _markers.Remove(0, below);
            _markersAndAborted.Remove(0, below);
            _unread.Add(0, below);
        }
    }

    /// <param name="readCommitted">Whether aborted records are gaps too.</param>
    public long CountIn(long first, long end, bool readCommitted)
    {
        lock (_gate)
            return (readCommitted ? _markersAndAborted : _markers).CountIn(first, end);
    }

    /// <summary>The first offset from this one on that may have a record.</summary>
    public long Skip(long offset, bool readCommitted)
    {
        lock (_gate)
        {
            return (readCommitted ? _markersAndAborted : _markers).TryFind(offset, out OffsetRun<bool> gap)
                && gap.First == offset ? gap.End : offset;
        }
    }

    /// <summary>
    /// Finds the gaps from an offset to the high watermark, except in remote storage. A long search continues after
    /// this returns, and counts are upper bounds until it ends.
    /// </summary>
    public Task FindAsync(long from) =>
        ReadAllAsync(from).WithinAsync(BacklogCounter.MaxWait, _resources.Deadlines.Time, CancellationToken.None);

    private async Task ReadAllAsync(long from)
    {
        using var turn = await _turns.EnterAsync(CancellationToken.None);
        while (FindUnread(from) is { } first)
            from = await ReadAsync(first) ?? long.MaxValue;
    }

    private long? FindUnread(long from)
    {
        Partition partition = _replica.Partition;
        (Offset start, Offset end) = (new(Math.Max(_replica.LogStart, _replica.LocalStart)), partition.HighWatermark);
        OffsetRun<bool> unread;
        lock (_gate)
        {
            if (_markersAndAborted.Entries >= MaxEntries
                || partition.Transactions.Aborted(Offset.Max(_abortsEnd, start), end) is not { } aborted)
            {
                return null;
            }

            foreach (AbortedTransaction each in aborted)
                _unread.Add(each.First.Value, each.Last.Value);
            _abortsEnd = end;
            if (!_unread.TryFind(Math.Max(from, start.Value), out unread) || unread.First >= end.Value)
                return null;
        }

        return partition.Replica.BytesFrom(new(unread.First)) <= MaxBacklogBytes ? unread.First : null;
    }

    /// <returns>The offset after the read; null if it failed.</returns>
    private async Task<long?> ReadAsync(long first)
    {
        using var turn = await _resources.Indexing.EnterAsync(CancellationToken.None);
        await Task.Yield();
        using var read = new LogSlices();

        // Only a read of committed records finds the aborted transactions that the index has omitted.
        bool isStable = first < _replica.EndOf(readCommitted: true);
        FetchOutcome outcome = await _replica.ReadAsync(first, ReadBytes, isStable, read);
        var aborted = isStable
            ? outcome.Aborted
            : _replica.Partition.Transactions.Aborted(new(first), read.NextOffset);
        if (outcome.Fault != PartitionFault.None || read.Bytes == 0 || aborted is null)
            return null;

        lock (_gate)
        {
            _unread.Remove(first, read.NextOffset.Value);
            foreach (ReadOnlyMemory<byte> batch in StoredBatches.In(read))
            {
                RecordBatchHeader header = RecordBatchHeader.Read(batch.Span);
                Add(first, header.BaseOffset.Value, isAborted: false);
                first = header.NextOffset.Value;
                if (!StoredBatches.IsDeliverable(header, aborted))
                    Add(header.BaseOffset.Value, first, isAborted: StoredBatches.IsDeliverable(header, []));
            }
        }

        return read.NextOffset.Value;
    }

    private void Add(long first, long end, bool isAborted)
    {
        IsEmpty &= first >= end;
        _markersAndAborted.Add(first, end);
        if (!isAborted)
            _markers.Add(first, end);
    }
}
