using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// The read cache: verified ranges of all logs of a broker, from when they are read or read ahead until every current
/// consumer has passed them. Thread-safe; its lock may be taken under a log's gate.
/// </summary>
/// <param name="bytes">The memory for the ranges; 0 disables reading ahead and sharing.</param>
public sealed class ReadAheadCache(long bytes)
{
    /// <summary>A consumer that takes longer between two fetches is not limited by the broker.</summary>
    internal static readonly TimeSpan Expiry = TimeSpan.FromSeconds(5);

    private const int MaxRanges = 256;

    private readonly Lock _gate = new();
    private readonly List<CachedRange> _ranges = [];

    public MemoryBudget Budget { get; } = new(bytes);

    /// <summary>Twice the cache, because responses in flight hold pages too. A small cache has none.</summary>
    internal PagePool Pages { get; } = new(bytes < 2 * PageSlab.Bytes ? 0 : 2 * Math.Min(bytes, long.MaxValue / 2));

    /// <summary>Releases the ranges that no consumer has requested in time, and unused pages.</summary>
    public void Expire(TimeProvider time)
    {
        lock (_gate)
            EvictExpired(time);
        Pages.Trim();
    }

    internal CachedRange? Find(Segment segment, int truncations, Offset offset)
    {
        lock (_gate)
        {
            foreach (CachedRange range in _ranges)
            {
                if (range.Segment == segment && range.Truncations == truncations && range.Contains(offset))
                    return range;
            }

            return null;
        }
    }

    /// <summary>The start of the segment's first range after an offset.</summary>
    internal IndexRecord? NextStart(Segment segment, int truncations, Offset offset)
    {
        lock (_gate)
        {
            IndexRecord? next = null;
            foreach (CachedRange range in _ranges)
            {
                if (range.Segment == segment && range.Truncations == truncations && range.Start.Offset > offset
                    && range.Start.Position < (next?.Position ?? long.MaxValue))
                {
                    next = range.Start;
                }
            }

            return next;
        }
    }

    /// <summary>
    /// Makes space by evicting expired ranges, then the passed ranges that are furthest from their next consumer.
    /// </summary>
    internal bool TryAdd(CachedRange range, TimeProvider time)
    {
        lock (_gate)
        {
            if (!Fits(range))
                EvictExpired(time);
            while (!Fits(range))
            {
                CachedRange? furthest = null;
                foreach (CachedRange other in _ranges)
                {
                    if (other.IsPassed && other.Distance > (furthest?.Distance ?? 0))
                        furthest = other;
                }

                if (furthest is null)
                    return false;
                Evict(furthest);
            }

            Budget.Reserve(range.Length);
            (range.Charge, range.LastUsed) = (range.Length, time.GetTimestamp());
            range.Log.Cached++;
            _ranges.Add(range);
            return true;
        }
    }

    /// <summary>Ends a load: retains the verified buffer, or removes the range if there is none.</summary>
    internal void Complete(CachedRange range, SharedBuffer? buffer)
    {
        lock (_gate)
        {
            if (range.IsRemoved)
                return;
            if (buffer is null)
            {
                Remove(range);
                return;
            }

            buffer.Retain();
            Budget.Reserve(buffer.Capacity - range.Charge);
            (range.Buffer, range.Charge) = (buffer, buffer.Capacity);
        }
    }

    /// <summary>Returns the buffer of a loaded range, which the caller must release.</summary>
    internal SharedBuffer? TryRetain(CachedRange range, long timestamp)
    {
        lock (_gate)
        {
            range.Buffer?.Retain();
            range.LastUsed = timestamp;
            return range.Buffer;
        }
    }

    /// <summary>Removes a log's ranges that all of its consumers have passed, and ranks the others.</summary>
    /// <param name="positions">The next offset of each current consumer.</param>
    internal void Advance(RangeLoader log, ReadOnlySpan<Offset> positions)
    {
        lock (_gate)
        {
            for (int i = _ranges.Count - 1; i >= 0; i--)
            {
                CachedRange range = _ranges[i];
                if (range.Log != log)
                    continue;
                long nearest = long.MaxValue;
                bool isPassed = false;
                foreach (Offset next in positions)
                {
                    if (next < range.End.Offset)
                        nearest = Math.Min(nearest, Math.Max(0, range.Start.Offset - next));
                    else
                        isPassed = true;
                }

                // A range that is loading has a consumer, whose first read may not be recorded yet.
                if (range.Buffer is null)
                    continue;
                if (nearest == long.MaxValue)
                    Remove(range);
                else
                    (range.IsPassed, range.Distance) = (range.IsPassed || isPassed, range.BytesOf(nearest));
            }
        }
    }

    internal void RemoveAll(RangeLoader log)
    {
        lock (_gate)
        {
            for (int i = _ranges.Count - 1; i >= 0; i--)
            {
                if (_ranges[i].Log == log)
                    Remove(_ranges[i]);
            }
        }
    }

    private bool Fits(CachedRange range) => _ranges.Count < MaxRanges && Budget.Used + range.Length <= bytes;

    private void EvictExpired(TimeProvider time)
    {
        for (int i = _ranges.Count - 1; i >= 0; i--)
        {
            if (time.GetElapsedTime(_ranges[i].LastUsed) > Expiry)
                Evict(_ranges[i]);
        }
    }

    private void Evict(CachedRange range)
    {
        if (range.IsPassed)
            range.Log.NoteOverflow();
        Remove(range);
    }

    private void Remove(CachedRange range)
    {
        _ranges.Remove(range);
        range.Log.Cached--;
        Budget.Release(range.Charge);
        range.Buffer?.Release();
        (range.IsRemoved, range.Buffer) = (true, null);
    }
}
