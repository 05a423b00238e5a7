using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// A log's in-memory state, shared by its owner, its disk loop and its readers. All of it is guarded by
/// <see cref="Gate"/>, which is never held during I/O.
/// </summary>
/// <remarks>
/// The logical log is the content of the files up to <see cref="Written"/>, followed by the tail's entries after it.
/// The files may briefly hold truncated entries too. The next round removes those before it writes anything
/// (<see cref="PendingCut"/>), and readers never go beyond <see cref="Written"/>.
/// </remarks>
internal sealed class LogState(TailCacheBudget budget)
{
    private LogIndex _cleanedEnd;
    private Offset _cleanedEndOffset;

    public Lock Gate { get; } = new();

    public LogTail Tail { get; } = new();

    public EpochTable Epochs { get; } = new();

    /// <summary>In log order; the last is the active segment. The array is replaced, never modified.</summary>
    public Segment[] Segments { get; set; } = [];

    public LogIndex FirstIndex { get; set; } = new(1);

    public Offset FirstOffset { get; set; }

    public LogIndex LastIndex { get; set; }

    public Offset NextOffset { get; set; }

    /// <summary>The last index of the logical log that is in the files.</summary>
    public LogIndex Written { get; set; }

    /// <summary>The last flushed index. Never above <see cref="Written"/>.</summary>
    public LogIndex Flushed { get; set; }

    /// <summary>The last entry that the running round may be writing; 0 between rounds.</summary>
    public LogIndex InFlight { get; set; }

    /// <summary>The lowest index truncated during the running round. The round's entries count only below it.</summary>
    public LogIndex Floor { get; set; } = new(long.MaxValue);

    /// <summary>The index from which the files must be truncated before the next write.</summary>
    public LogIndex? PendingCut { get; set; }

    /// <summary>The number of truncations. A reader checks it after unlocked I/O to detect a concurrent one.</summary>
    public int Truncations { get; set; }

    public LogIndex LogStartIndex { get; set; } = new(1);

    /// <summary>Records below it are deleted. After an eviction it is below <see cref="FirstOffset"/>.</summary>
    public Offset LogStartOffset { get; set; }

    /// <summary>The last index that compaction may have changed. Entries up to it are not sent in appends.</summary>
    public LogIndex Cleaned { get; private set; }

    /// <summary>
    /// The first entry that can be sent to a follower in an append. Compacted entries are transferred as whole
    /// segments, with a snapshot (<see cref="LogBase"/>).
    /// </summary>
    public LogIndex SendableIndex => LogIndex.Max(FirstIndex, _cleanedEnd + 1);

    public Offset SendableOffset => Offset.Max(FirstOffset, _cleanedEndOffset);

    /// <summary>The first index of the last segment whose rewrite ran out of space. Only passes use it.</summary>
    public LogIndex LastUnfitRewrite { get; set; }

    public LogDamage? Damage { get; set; }

    /// <summary>Once set, the directory may be deleted or belong to another log, so read errors mean nothing.</summary>
    public bool IsClosed { get; set; }

    public ReadHints Hints { get; } = new();

    public Segment? Active => Segments.Length > 0 ? Segments[^1] : null;

    public Term LastTerm => Epochs.Last;

    /// <summary>Moves the end of the last segment back after a truncation.</summary>
    public void MoveEndTo(Segment last, in IndexRecord end)
    {
        last.MoveEndTo(end);
        if (last.RestateEnd())
            NoteCleaned();
    }

    /// <summary>Recomputes the compacted range. Call after the segments have changed.</summary>
    public void NoteCleaned()
    {
        (Cleaned, _cleanedEnd, _cleanedEndOffset) = (LogIndex.Zero, LogIndex.Zero, Offset.Zero);
        foreach (Segment segment in Segments)
        {
            if (segment.Header.Cleaned is not { } range)
                continue;
            Cleaned = LogIndex.Max(Cleaned, range.LastCleaned);
            (_cleanedEnd, _cleanedEndOffset) = (segment.LastIndex, segment.NextOffset);
        }
    }

    public void Append(in LogEntry entry, long stamp)
    {
        if (entry.Index != LastIndex + 1)
            throw new InvalidOperationException($"{entry} does not follow the log's last index {LastIndex}");
        if (entry.Offset != NextOffset)
            throw new InvalidOperationException($"{entry} is not at the log end offset {NextOffset}");
        if (entry.Term < LastTerm)
            throw new InvalidOperationException($"{entry} has a lower term than the log's last, {LastTerm}");
        budget.Change(Tail.Append(entry, stamp));
        Epochs.Append(entry.Term, entry.Index, entry.Offset);
        LastIndex = entry.Index;
        NextOffset = entry.NextOffset;
    }

    /// <summary>Starts a round: retains its entries in the batch, and returns the pending cut.</summary>
    public LogIndex? TakeUnwritten(List<LogEntry> batch, int maxBytes, out bool hasMore)
    {
        lock (Gate)
        {
            LogIndex? cut = PendingCut;
            PendingCut = null;
            Floor = new LogIndex(long.MaxValue);
            long bytes = 0;
            int at = Written < LastIndex ? Tail.PlaceOf(Written + 1) : Tail.Count;
            for (; at < Tail.Count && (bytes == 0 || bytes + Tail[at].Length <= maxBytes); at++)
            {
                LogEntry entry = Tail[at];
                entry.Buffer.Retain();
                batch.Add(entry);
                bytes += entry.Length;
            }

            hasMore = at < Tail.Count;
            if (batch.Count > 0)
                InFlight = batch[^1].Index;
            else if (cut is not null)
                InFlight = Written;
            return cut;
        }
    }

    /// <summary>Records a flushed round, except for entries that were truncated since it began.</summary>
    public void FlushedUpTo(LogIndex index)
    {
        index = LogIndex.Min(index, Floor - 1);
        Flushed = LogIndex.Max(Flushed, LogIndex.Min(index, Written));
    }

    public void TruncateFrom(LogIndex index, Offset nextOffset)
    {
        if (index < FirstIndex || index > LastIndex)
            throw new InvalidOperationException(
                $"cannot truncate from {index}: the log has {FirstIndex} to {LastIndex}");
        if (Tail.Contains(index) && Tail[Tail.PlaceOf(index)].Offset != nextOffset)
            throw new InvalidOperationException($"entry {index} is not at offset {nextOffset}");
        if (index <= LogIndex.Max(Written, InFlight) && (PendingCut is null || index < PendingCut))
            PendingCut = index;
        Floor = LogIndex.Min(Floor, index);
        Truncations++;
        while (Tail.Count > 0 && Tail.LastIndex >= index)
            budget.Change(-Tail.RemoveLast());
        Epochs.TruncateFrom(index);
        LastIndex = index - 1;
        NextOffset = nextOffset;
        Written = LogIndex.Min(Written, LastIndex);
        Flushed = LogIndex.Min(Flushed, LastIndex);
        Hints.Clear();
    }

    /// <summary>Releases the written entries whose stamp is at or below the horizon.</summary>
    public void DropFromTail(long horizon)
    {
        while (Tail.Count > 0 && Tail.FirstIndex <= Written && Tail.FirstStamp <= horizon)
            budget.Change(-Tail.RemoveFirst());
    }

    /// <summary>Entries whose segments were deleted are not served from memory either.</summary>
    public void DropBelowFirst()
    {
        while (Tail.Count > 0 && Tail.FirstIndex < FirstIndex)
            budget.Change(-Tail.RemoveFirst());
    }

    /// <summary>Releases compacted entries, so that removed records are not served from memory either.</summary>
    public void DropCleaned()
    {
        while (Tail.Count > 0 && Tail.FirstIndex <= Cleaned)
            budget.Change(-Tail.RemoveFirst());
    }

    /// <summary>Releases all entries, written or not, when the log closes.</summary>
    public void ClearTail()
    {
        while (Tail.Count > 0)
            budget.Change(-Tail.RemoveLast());
    }

    public Term? TermOf(LogIndex index)
    {
        if (index > LastIndex || index < FirstIndex - 1)
            return null;
        return index < FirstIndex ? Epochs.Before : Epochs.TermOf(index);
    }

    /// <summary>The last entry up to which a read certainly fits, as estimated from the sparse index.</summary>
    public LogIndex LastIndexInFiles(LogIndex from, LogIndex last, long maxBytes, out long bytes)
    {
        bytes = 0;
        if (SegmentOf(from) is not { } segment)
            return from;
        if (segment.Index is not { Count: > 0 } index || index.FloorByIndex(from) is not (>= 0 and var floor))
        {
            bytes = (segment.Length - segment.Header.Size) / Math.Max(1, segment.LastIndex - segment.FirstIndex + 1);
            return from;
        }

        last = LogIndex.Min(last, LogIndex.Min(segment.LastIndex, Written));
        long start = index[floor].Position;
        int end = Math.Max(index.FloorByPosition(start + maxBytes), floor + 1);
        bool isWhole = end >= index.Count || segment.Length <= start + maxBytes;
        bytes = (isWhole ? segment.Length : index[end].Position) - start;
        if (isWhole && bytes > maxBytes)
            return from;
        return LogIndex.Max(from, LogIndex.Min(last, isWhole ? last : index[end].Index - 1));
    }

    public Segment? SegmentOf(LogIndex index)
    {
        int at = LastWhere(static (segment, key) => segment.FirstIndex.Value <= key, index.Value);
        return at >= 0 ? Segments[at] : null;
    }

    public Segment? SegmentOf(Offset offset)
    {
        int at = LastWhere(static (segment, key) => segment.FirstOffset.Value <= key, offset.Value);
        return at >= 0 ? Segments[at] : null;
    }

    private int LastWhere(Func<Segment, long, bool> holds, long key)
    {
        int low = -1, high = Segments.Length - 1;
        while (low < high)
        {
            int middle = low + ((high - low + 1) / 2);
            if (holds(Segments[middle], key))
                low = middle;
            else
                high = middle - 1;
        }

        return low;
    }
}
