using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// Decides which bytes of a log stay in the page cache: the newest ones, and those that a consumer has yet to read. The
/// rest is dropped, because reusing a page costs far less than touching a fresh one on a virtual machine. Thread-safe.
/// </summary>
internal sealed class CacheTrim(LogFiles files, LogState state, LogResources resources, long keptBytes)
{
    /// <summary>A follower without consumers caches this fraction of what a leader does, for a failover.</summary>
    public const int StandbyDivisor = 8;

    /// <summary>The kernel drops only whole folios, and none crosses a multiple of this size.</summary>
    private const long FolioBytes = 2 << 20;

    /// <summary>Bounds the time of one call. Successive ranges overlap, which catches pages that were dirty.</summary>
    private const long MaxRangeBytes = 96 << 20;

    /// <summary>For a smaller append, a separate disk request costs more than the page cache does.</summary>
    private const long MinDirectBytes = 256 << 10;

    /// <summary>How long after an upload the next one is expected.</summary>
    private static readonly TimeSpan UploadExpiry = TimeSpan.FromSeconds(30);

    private long? _uploadedAt;
    private (Segment? Segment, long End) _lastWritten;
    private (Segment? Segment, long End) _lastConsumed;

    public ConsumerPositions Consumers { get; } = new(resources.Time);

    /// <summary>Whether another replica created the last entry. Guarded by the log's gate.</summary>
    public bool IsFollower { get; set; }

    /// <summary>Whether no reads are expected. Call under the log's gate.</summary>
    public bool IsStandby => IsFollower && Consumers.Lowest() is null;

    private bool IsEnabled => keptBytes > 0;

    /// <summary>
    /// Whether an append should bypass the page cache: it is large, and all readers are served from the tail cache.
    /// </summary>
    public bool ShouldBypass(long bytes)
    {
        if (!IsEnabled || bytes < MinDirectBytes)
            return false;
        lock (state.Gate)
        {
            return !Consumers.IsAnyBefore(state.Tail.Count > 0 ? state.Tail[0].Offset : state.NextOffset)
                && (_uploadedAt is not { } at || resources.Time.GetElapsedTime(at) > UploadExpiry);
        }
    }

    /// <summary>Records a read for the object store.</summary>
    public void NoteUpload()
    {
        lock (state.Gate)
            _uploadedAt = resources.Time.GetTimestamp();
    }

    /// <summary>DISK. Call after flushing the active segment.</summary>
    /// <param name="isRolling">The writer will not return to this segment, so only consumers keep it cached.</param>
    public void DropWritten(Segment active, IFile file, bool isRolling)
    {
        if (!IsEnabled || active.Length < FolioBytes)
            return;
        long end = active.Length;
        lock (state.Gate)
        {
            if (!isRolling)
                end -= IsStandby ? keptBytes / StandbyDivisor : keptBytes;
            if (Consumers.Lowest() is { } needed)
                end = Math.Min(end, PositionOf(active, needed));
            if (!TryMove(ref _lastWritten, active, ref end))
                return;
        }

        Drop(file, end);
    }

    /// <summary>Drops old bytes that the slowest consumer has passed. May block.</summary>
    public void DropConsumed()
    {
        Segment? segment;
        long end;
        lock (state.Gate)
        {
            if (!IsEnabled || state.IsClosed || Consumers.Lowest() is not { } needed)
                return;
            segment = state.SegmentOf(needed);
            if (segment is null)
                return;
            end = Math.Min(PositionOf(segment, needed), RecentStart(segment));
            if (!TryMove(ref _lastConsumed, segment, ref end))
                return;
        }

        try
        {
            using FileLease lease = files.Lease(segment.Path);
            Drop(lease.File, end);
        }
        catch (StorageException)
        {
            // The segment was deleted meanwhile, or the next read reports the error.
        }
    }

    private static void Drop(IFile file, long end) => file.DropCacheBehind(Math.Max(0, end - MaxRangeBytes), end);

    private static bool TryMove(ref (Segment? Segment, long End) last, Segment segment, ref long end)
    {
        end -= end % FolioBytes;
        if (end <= 0 || last == (segment, end))
            return false;
        last = (segment, end);
        return true;
    }

    private static long PositionOf(Segment segment, Offset offset) =>
        segment.Index is { } index && index.FloorByOffset(offset) is >= 0 and var floor ? index[floor].Position : 0;

    /// <summary>The position in a segment at which the log's newest bytes begin.</summary>
    private long RecentStart(Segment segment)
    {
        long kept = keptBytes;
        for (int i = state.Segments.Length - 1; kept > 0 && state.Segments[i] != segment; i--)
            kept -= state.Segments[i].Length;
        return segment.Length - Math.Max(0, kept);
    }
}
