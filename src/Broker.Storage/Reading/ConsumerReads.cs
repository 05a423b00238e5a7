using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// Reads batches from the tail cache, the read cache or the files, in that order. Tracks the consumers, which are the
/// readers with a <see cref="LogSlices.Budget"/>, and plans a read-ahead for those that lag. Thread-safe.
/// </summary>
internal sealed class ConsumerReads(
    LogReader reader, LogFiles files, LogState state, CacheTrim trim, LogResources resources)
{
    private readonly RangeLoader _ranges = new(files, state, trim.Consumers, resources);

    /// <summary>The read-aheads that have not started, oldest first. Guarded by the log's gate.</summary>
    private readonly List<ReadAhead> _planned = [];

    public ReadOutcome Read(Offset from, Offset limit, long maxBytes, bool atLeastOne, bool memoryOnly, LogSlices into)
    {
        var request = ReadRequest.Batches(from, limit, maxBytes, atLeastOne, memoryOnly);
        if (into.Budget is null)
            return reader.Read(request, into);

        into.Clear();
        if (!memoryOnly)
            trim.DropConsumed();
        ReadOutcome outcome = Read(request, into);
        if (outcome is ReadOutcome.NotInMemory)
            into.Clear();
        else if (outcome is ReadOutcome.Ok && into.Entries > 0)
            into.ReadAhead = Advance(from, limit, maxBytes, into);
        return outcome;
    }

    public bool Run(ReadAhead ahead)
    {
        lock (state.Gate)
        {
            if (!_planned.Remove(ahead) || !trim.Consumers.IsExpected(ahead.From))
                return false;
        }

        trim.DropConsumed();
        bool hasRead = false;
        for (Offset done = ahead.From; ;)
        {
            Segment segment;
            CachedRange? range;
            lock (state.Gate)
            {
                // The second test ends the loop if the cache evicts what it loads.
                if (FirstMissing(ahead.From, ahead.Limit, ahead.MaxBytes) is not { } missing || missing < done)
                    return hasRead;
                segment = state.SegmentOf(missing)!;
                range = _ranges.TryAdd(missing, ahead.MaxBytes, isSequential: true);
                if (range is null && segment.Index is not null)
                    return hasRead;
            }

            if (range is null ? !TryLoadIndex(segment) : !_ranges.TryLoad(range))
                return hasRead;
            if (range is not null)
                (hasRead, done) = (true, range.End.Offset);
        }
    }

    /// <summary>Call after the log is marked as closed.</summary>
    public void ReleaseCached() => resources.ReadAhead.RemoveAll(_ranges);

    private ReadOutcome Read(ReadRequest request, LogSlices into)
    {
        Offset from = request.NextOffset;
        while (true)
        {
            CachedRange? range;
            bool isFirstRead = false;
            lock (state.Gate)
            {
                // This also refuses an offset that was deleted after it was cached.
                if (reader.TryFinishFromMemory(request, into) is { } outcome)
                    return outcome;
                range = _ranges.Find(request.NextOffset);
                if (range?.Buffer is null && into.Entries > 0
                    && !reader.HasMoreWithin(request.NextOffset, request.MaxBytes - into.Bytes))
                {
                    return ReadOutcome.Ok;
                }

                // Other fetches may have used up the budget while this one waited for the disk.
                if (range is null && !request.MemoryOnly && into.ThrottleIfFull(request.MaxBytes))
                    return ReadOutcome.Ok;

                // The first read of a log's only consumer does not stay cached: it may be the last. A large one still
                // uses a range, because it would otherwise fill the page cache, and make the kernel read ahead.
                if (range is null && !request.MemoryOnly)
                {
                    isFirstRead = trim.Consumers.Current().IsEmpty;
                    long bytes = isFirstRead ? request.MaxBytes - into.Bytes : request.MaxBytes;
                    if (!isFirstRead || _ranges.IsPaged(bytes))
                        range = _ranges.TryAdd(request.NextOffset, bytes, trim.Consumers.IsExpected(from));
                }
            }

            if (range is not null && TryRead(range, request, into))
                continue;
            if (request.MemoryOnly)
                return ReadOutcome.NotInMemory;
            if (range is null || !_ranges.TryLoad(range) || !TryRead(range, request, into))
                return reader.Continue(request, into);
            if (isFirstRead)
                resources.ReadAhead.Complete(range, buffer: null);
        }
    }

    private bool TryRead(CachedRange range, ReadRequest request, LogSlices into)
    {
        if (resources.ReadAhead.TryRetain(range, resources.Time.GetTimestamp()) is not { } buffer)
            return false;
        range.Read(buffer, request, into);
        buffer.Release();
        return true;
    }

    /// <summary>Records a consumer's progress, and returns its next read if that needs the files.</summary>
    private ReadAhead? Advance(Offset from, Offset limit, long maxBytes, LogSlices read)
    {
        Offset next = read.NextOffset;
        lock (state.Gate)
        {
            bool lags = IsInFiles(next, limit) && trim.Consumers.IsExpected(from);
            trim.Consumers.Record(from, next, read.Connection);
            if (_ranges.Cached.Length > 0)
                resources.ReadAhead.Advance(_ranges, trim.Consumers.Current());
            if (!lags || FirstMissing(next, limit, maxBytes) is null)
                return null;

            while (_planned.Count > 0 && resources.Time.GetElapsedTime(_planned[0].Timestamp) > ReadAheadCache.Expiry)
                _planned.RemoveAt(0);
            foreach (ReadAhead planned in _planned)
            {
                if (planned.From == next)
                    return null;
            }

            if (_planned.Count == ConsumerPositions.MaxConsumers)
                return null;
            _planned.Add(new ReadAhead(this, next, limit, maxBytes, resources.Time.GetTimestamp()));
            return _planned[^1];
        }
    }

    /// <summary>Under the gate. The first offset that a read would not find in memory.</summary>
    private Offset? FirstMissing(Offset from, Offset limit, long maxBytes)
    {
        long left = maxBytes;
        for (Offset at = from; IsInFiles(at, limit) && (at == from || left > 0);)
        {
            if (_ranges.Find(at) is not { } range)
                return at == from || reader.HasMoreWithin(at, left) ? at : null;
            left -= range.BytesOf(range.End.Offset - at);
            at = range.End.Offset;
        }

        return null;
    }

    private bool IsInFiles(Offset offset, Offset limit) =>
        offset < Offset.Min(limit, state.Tail.Count > 0 ? state.Tail[0].Offset : state.NextOffset)
        && !state.IsClosed && state.SegmentOf(offset) is not null;

    private bool TryLoadIndex(Segment segment)
    {
        try
        {
            return files.TryLoadIndex(segment, state) is not null && segment.Index is not null;
        }
        catch (StorageException)
        {
            // The consumer's own read reports the error.
            return false;
        }
    }
}
