using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// The read cache: verified ranges of all logs of a broker, from when they are read or read ahead until every current
/// consumer has passed them. Thread-safe; its lock may be taken under a log's gate.
/// </summary>
/// <remarks>
/// The lock covers the change of one range. Searches run without it: a stale value can only evict the wrong range.
/// </remarks>
/// <param name="bytes">The memory for the ranges; 0 disables reading ahead and sharing.</param>
internal sealed class ReadAheadCache(long bytes)
{
    /// <summary>A consumer that takes longer between two fetches is not limited by the broker.</summary>
    internal static readonly TimeSpan Expiry = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly CachedRange?[] _slots = new CachedRange?[Math.Clamp(bytes / (256 << 10), 256, 4096)];
    private readonly Stack<int> _freed = new();

    /// <summary>The slots from this one on were never used.</summary>
    private int _end;

    public MemoryBudget Budget { get; } = new(bytes) { MaxDivisor = HeapPressure.MaxDivisor };

    /// <summary>Twice the cache, because responses in flight hold pages too. A small cache has none.</summary>
    internal PagePool Pages { get; } = new(bytes < 2 * PageSlab.Bytes ? 0 : 2 * Math.Min(bytes, long.MaxValue / 2));

    /// <summary>Releases the ranges that no consumer has requested in time, and unused pages.</summary>
    public void Expire(TimeProvider time)
    {
        EvictExpired(time);
        Pages.Trim();
    }

    /// <summary>
    /// Makes space by evicting expired ranges, then the passed ranges that are furthest from their next consumer.
    /// </summary>
    internal bool TryAdd(CachedRange range, TimeProvider time)
    {
        (range.Charge, range.LastUsed) = (range.Length, time.GetTimestamp());
        if (TryInsert(range))
            return true;

        EvictExpired(time);
        while (!TryInsert(range))
        {
            CachedRange? furthest = null;
            foreach (CachedRange? other in _slots.AsSpan(0, _end))
            {
                if (other is { IsPassed: true } && other.Distance > (furthest?.Distance ?? 0))
                    furthest = other;
            }

            if (furthest is null)
                return false;
            Evict(furthest);
        }

        return true;
    }

    /// <summary>Ends a load: retains the verified buffer, or removes the range if there is none.</summary>
    internal void Complete(CachedRange range, SharedBuffer? buffer)
    {
        if (buffer is null)
        {
            Remove(range);
            return;
        }

        lock (_gate)
        {
            using LockMeter.Hold hold = LockMeter.ReadAhead.Measure();
            if (range.IsRemoved)
                return;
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
            using LockMeter.Hold hold = LockMeter.ReadAhead.Measure();
            range.Buffer?.Retain();
            range.LastUsed = timestamp;
            return range.Buffer;
        }
    }

    /// <summary>Removes a log's ranges that all of its consumers have passed, and ranks the others.</summary>
    /// <param name="positions">The next offset of each current consumer.</param>
    internal void Advance(RangeLoader log, ReadOnlySpan<Offset> positions)
    {
        foreach (CachedRange range in log.Cached)
        {
            // A range that is loading has a consumer, whose first read may not be recorded yet.
            if (range.Buffer is null)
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

            if (nearest == long.MaxValue)
                Remove(range);
            else
                (range.IsPassed, range.Distance) = (range.IsPassed || isPassed, range.BytesOf(nearest));
        }
    }

    internal void RemoveAll(RangeLoader log) => Array.ForEach(log.Cached, Remove);

    private bool TryInsert(CachedRange range)
    {
        lock (_gate)
        {
            using LockMeter.Hold hold = LockMeter.ReadAhead.Measure();
            if (_end - _freed.Count == _slots.Length || Budget.Used + range.Charge > Budget.Limit)
                return false;
            Budget.Reserve(range.Charge);
            range.Slot = _freed.TryPop(out int slot) ? slot : _end++;
            _slots[range.Slot] = range;
            range.Log.Cached = [.. range.Log.Cached, range];
            return true;
        }
    }

    private void EvictExpired(TimeProvider time)
    {
        long now = time.GetTimestamp();
        foreach (CachedRange? range in _slots.AsSpan(0, _end))
        {
            if (range is not null && time.GetElapsedTime(range.LastUsed, now) > Expiry)
                Evict(range);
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
        SharedBuffer? buffer;
        lock (_gate)
        {
            using LockMeter.Hold hold = LockMeter.ReadAhead.Measure();
            if (range.IsRemoved)
                return;
            _slots[range.Slot] = null;
            _freed.Push(range.Slot);
            CachedRange[] ranges = range.Log.Cached;
            int at = Array.IndexOf(ranges, range);
            range.Log.Cached = [.. ranges.AsSpan(0, at), .. ranges.AsSpan(at + 1)];
            Budget.Release(range.Charge);
            (buffer, range.IsRemoved, range.Buffer) = (range.Buffer, true, null);
        }

        // This can return pages to the operating system.
        buffer?.Release();
    }
}
