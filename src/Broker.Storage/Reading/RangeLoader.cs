using Broker.Model;

namespace Broker.Storage;

/// <summary>Chooses the ranges of one log that enter the read cache, and loads them. Thread-safe.</summary>
internal sealed class RangeLoader(LogFiles files, LogState state, ConsumerPositions consumers, LogResources resources)
{
    private const int MaxRangeBytes = 4 << 20;

    /// <summary>A smaller read would waste most of a huge page.</summary>
    private const int MinPagedBytes = 512 << 10;

    /// <summary>More than the kernel reads ahead.</summary>
    private const int ProbeDistance = 32 << 20;

    /// <summary>How long reads go through the page cache after the read cache could not keep a needed range.</summary>
    private static readonly TimeSpan OverflowTime = TimeSpan.FromSeconds(30);

    private long _overflowedAt = long.MinValue;
    private volatile CachedRange[] _cached = [];

    /// <summary>This log's ranges in the cache, which replaces the array and never modifies it.</summary>
    public CachedRange[] Cached
    {
        get => _cached;
        set => _cached = value;
    }

    private ReadAheadCache Cache => resources.ReadAhead;

    private bool HasPages => Cache.Pages.IsEnabled && resources.FileSystem.SupportsDirectReads;

    private bool HasOverflowed => Volatile.Read(ref _overflowedAt) is not long.MinValue and var at
        && resources.Time.GetElapsedTime(at) < OverflowTime;

    /// <summary>Whether a read of this size can use huge pages.</summary>
    public bool IsPaged(long bytes) => bytes >= MinPagedBytes && HasPages;

    /// <summary>The cache removed a range that a slower consumer has yet to read.</summary>
    public void NoteOverflow() => Volatile.Write(ref _overflowedAt, resources.Time.GetTimestamp());

    /// <summary>Under the log's gate. The range with this offset, which may still be loading.</summary>
    public CachedRange? Find(Offset offset)
    {
        foreach (CachedRange range in Cached)
        {
            if (range.Contains(offset) && IsCurrent(range, state.SegmentOf(offset)))
                return range;
        }

        return null;
    }

    /// <summary>Under the log's gate. Adds a range with this offset to the cache; the caller must load it.</summary>
    /// <param name="isSequential">Whether the consumer is expected to need more than it requests now.</param>
    public CachedRange? TryAdd(Offset offset, long maxBytes, bool isSequential)
    {
        if (state.IsClosed || state.SegmentOf(offset) is not { Index: { } index } segment)
            return null;

        int first = index.FloorByOffset(offset);
        IndexRecord start = first >= 0 ? index[first] : segment.Beginning;
        long size = Math.Min(maxBytes, MaxRangeBytes);
        long reach = isSequential && IsPaged(size)
            ? RoundDown(start.Position, AlignedMemory.PageSize) + RoundUp(size, PageSlab.PageBytes)
            : start.Position + size + EntryFrame.HeaderSize;
        int last = Math.Max(index.FloorByPosition(reach), first + 1);
        IndexRecord end = reach < segment.Length && last < index.Count ? index[last] : segment.End;
        foreach (CachedRange next in Cached)
        {
            if (IsCurrent(next, segment) && next.Start.Offset > offset && next.Start.Position < end.Position)
                end = next.Start;
        }

        if (offset >= end.Offset || end.Index > state.Written + 1 || end.Position - start.Position > PageSlab.Bytes)
            return null;

        var range = new CachedRange(this, segment, start, end, state.Truncations);
        return Cache.TryAdd(range, resources.Time) ? range : null;
    }

    /// <summary>
    /// Reads and verifies a range, or waits for the thread that does. A range with any fault is removed: the
    /// consumer then reads the file itself, which locates and reports the fault.
    /// </summary>
    public bool TryLoad(CachedRange range)
    {
        lock (range.Loading)
        {
            if (range.Buffer is not null || range.IsRemoved)
                return !range.IsRemoved;
            SharedBuffer? buffer = null;
            bool isVerified = false;
            try
            {
                isVerified = TryRead(range, ref buffer, out long position) && range.TryVerify(buffer!, position);
            }
            catch (StorageException)
            {
                // Reported like a corrupt frame.
            }
            finally
            {
                Cache.Complete(range, isVerified ? buffer : null);
                buffer?.Release();
            }

            return !range.IsRemoved;
        }
    }

    private static long RoundDown(long value, int unit) => value - (value % unit);

    private static long RoundUp(long value, int unit) => RoundDown(value + unit - 1, unit);

    private bool IsCurrent(CachedRange range, Segment? segment) =>
        range.Segment == segment && range.Truncations == state.Truncations;

    private bool TryRead(CachedRange range, ref SharedBuffer? buffer, out long position)
    {
        using FileLease lease = files.Lease(range.Segment.Path);
        if (IsPaged(range.Length))
        {
            (bool isShared, bool needsPageCache) = SharingOf(range);
            position = RoundDown(range.Start.Position, AlignedMemory.PageSize);
            int length = (int)(range.End.Position - position);
            bool isDirect = !needsPageCache && !IsInPageCache(lease.File, range);

            // Replacing a spliced page costs about as much as one copy to a socket, so a single copy is left alone.
            buffer = isDirect || isShared ? Cache.Pages.TryRent((int)RoundUp(length, AlignedMemory.PageSize)) : null;
            if (buffer is not null)
            {
                return (isDirect && lease.File.ReadDirect(buffer.Span, position) >= length)
                    || lease.File.Read(buffer.Span[..length], position) == length;
            }
        }

        position = range.Start.Position;
        buffer = SharedBuffer.Rent(range.Length);
        return lease.File.Read(buffer.Span, position) == range.Length;
    }

    // Reading pages that the kernel has read ahead makes it read further, so one cached read would pull the whole log
    // through the page cache. Data that was kept for a consumer differs in that the later data is cached too.
    private bool IsInPageCache(IFile file, CachedRange range)
    {
        long probeEnd;
        lock (state.Gate)
            probeEnd = Math.Min(range.End.Position + ProbeDistance, range.Segment.Length);
        return file.IsCached(range.Start.Position, range.End.Position)
            && file.IsCached(Math.Max(0, probeEnd - MinPagedBytes), probeEnd);
    }

    /// <summary>Whether several consumers are near the range, and whether slower ones rely on the page cache.</summary>
    private (bool IsShared, bool NeedsPageCache) SharingOf(CachedRange range)
    {
        int near = 0, all = 0;
        lock (state.Gate)
        {
            foreach (Offset next in consumers.Current())
            {
                if (next >= range.End.Offset)
                    continue;
                all++;
                if (range.BytesOf(range.Start.Offset - next) < Cache.Budget.Capacity / 2)
                    near++;
            }
        }

        return (near > 1, all > 1 && HasOverflowed);
    }
}
