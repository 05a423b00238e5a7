using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// Finds the part of a log that can leave the disk: whole segments, and then a prefix of the next one. Freeing a prefix
/// means copying the rest of its segment, so it has to be a large share of the log. Any thread.
/// </summary>
internal sealed class LogRetention(LogFiles files, LogState state, RecordTimes times, DiskReserve reserve)
{
    // Retention cuts at a third of the log. A rewrite needs only a quarter, since the log grows in between.
    public const int CutShare = 3;
    private const int RewriteShare = 4;

    private long MinBytes => reserve.IsShort ? SegmentIndex.Spacing : 1 << 20;

    /// <inheritdoc cref="PartitionLog.RetentionCut"/>
    public Epoch? Cut(long olderThan, long maxBytes, LogIndex notAbove)
    {
        lock (state.Gate)
        {
            long size = Size();
            IndexRecord? cut = null;
            foreach (Segment segment in state.Segments)
            {
                long excess = maxBytes < 0 ? 0 : size - maxBytes;
                if (segment.LastIndex > notAbove || !IsObsolete(segment, olderThan, excess))
                {
                    cut = CutWithin(segment, olderThan, excess, notAbove, size) ?? cut;
                    break;
                }

                cut = segment.End;
                size -= segment.Length;
            }

            return cut is { } at ? new Epoch(state.TermOf(at.Index) ?? state.LastTerm, at.Index, at.Offset) : null;
        }
    }

    /// <inheritdoc cref="PartitionLog.EvictionCut"/>
    public Epoch? EvictionCut(long olderThan, long maxBytes, Offset uploaded, LogIndex notAbove)
    {
        lock (state.Gate)
        {
            long excess = maxBytes < 0 ? 0 : Size() - maxBytes;
            Segment? last = null;
            foreach (Segment segment in state.Segments)
            {
                if (segment.NextOffset > uploaded || segment.LastIndex > notAbove
                    || !IsObsolete(segment, olderThan, excess))
                {
                    break;
                }

                last = segment;
                excess -= segment.Length;
            }

            return last is null || last.LastIndex < state.LogStartIndex
                ? null
                : new Epoch(state.TermOf(last.LastIndex + 1) ?? state.LastTerm, last.LastIndex + 1, last.NextOffset);
        }
    }

    /// <summary>The segment whose timestamps must be scanned before retention can continue. Memory only.</summary>
    public Segment? FirstUnverified(long olderThan)
    {
        lock (state.Gate)
        {
            return times.FirstUnverified(olderThan)
                ?? (state.Segments is [{ Index: { } index, Times.HasUnset: false } first, ..]
                    && index.FloorByTimestamp(olderThan) is > 0 and int at
                    && IsWorthCutting(index[at], Size()) && !(first.Times.Scan?.End.Position >= index[at].Position)
                    && !times.IsExactBefore(first, index[at].Position) ? first : null);
        }
    }

    /// <summary>The first segment, if closed and worth rewriting without its deleted records. May block.</summary>
    public Segment? FindTrimmable()
    {
        Segment first;
        Offset start;
        long least;
        lock (state.Gate)
        {
            if (state.Segments.Length < 2 || state.IsClosed)
                return null;
            (first, start) = (state.Segments[0], state.LogStartOffset);
            if (start <= first.FirstOffset || start >= first.NextOffset)
                return null;
            least = reserve.IsShort ? 2 * MinBytes : Math.Max(MinBytes, Size() / RewriteShare);
            if (first.Length < least && first.KnownStart.Offset == start)
                return null;
        }

        if (files.TryLoadIndex(first, state) is not { } index)
            return null;

        lock (state.Gate)
        {
            // Deleted records that stay in the file must not count towards a limit.
            int at = index.FloorByOffset(start);
            first.KnownStart = (start, at < 0 ? 0 : index[at].Position);

            // Control entries survive a rewrite, and must not cause another.
            return at <= 0 || index[at].Position < least || index[at].Index <= first.Header.Cleaned?.CleanTo + 1
                ? null
                : first;
        }
    }

    private long Size() => state.Segments.Sum(static segment => segment.Length);

    private bool IsObsolete(Segment segment, long olderThan, long excess)
    {
        // Deleting the active segment appends an entry to the next. An idle log would repeat that forever.
        bool hasRecords = segment.NextOffset > segment.FirstOffset;
        if (segment.IsEmpty || (segment == state.Active && !hasRecords && segment.Length < MinBytes))
            return false;

        return segment.NextOffset <= state.LogStartOffset || segment.Length <= excess
            || times.NewestTime(segment) < olderThan;
    }

    private IndexRecord? CutWithin(Segment segment, long olderThan, long excess, LogIndex notAbove, long size)
    {
        if (segment.Index is not { } index)
            return null;

        int expired = index.FloorByTimestamp(olderThan);
        if (expired > 0 && !times.IsExactBefore(segment, index[expired].Position))
            expired = -1;
        int at = Math.Min(Math.Max(expired, index.FloorByPosition(excess)), index.FloorByIndex(notAbove));
        return at > 0 && IsWorthCutting(index[at], size) ? index[at] : null;
    }

    private bool IsWorthCutting(in IndexRecord at, long size) =>
        at.Offset > state.LogStartOffset && at.Position >= Math.Max(MinBytes, size / CutShare);
}
