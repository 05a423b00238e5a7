using Broker.Model;

namespace Broker.Storage;

/// <content>
/// Compaction, see <see cref="LogCompaction"/>. It changes only closed, flushed segments that a durable checkpoint
/// covers, so a restart never has to replay a removed entry.
/// </content>
internal sealed partial class PartitionLog
{
    /// <summary>Any thread. Compaction has passed over every record below this offset, in whole segments.</summary>
    public Offset CompactedBelow
    {
        get
        {
            lock (_state.Gate)
            {
                return _state.Segments
                    .TakeWhile(segment => segment.Header.Cleaned is { } range && range.LastCleaned == range.LastIndex)
                    .LastOrDefault()?.NextOffset ?? Offset.Zero;
            }
        }
    }

    /// <summary>Any thread. Measures the segments that a pass could compact.</summary>
    /// <param name="notAbove">
    /// The clean point: the last entry that is committed and on all replicas that could need it in an append.
    /// </param>
    /// <param name="olderThan">Only segments whose records are all older than this (Unix milliseconds).</param>
    /// <param name="before">
    /// Only records below this offset, since later ones may be in an open transaction. Null: no limit.
    /// </param>
    public CompactionNeed NeedOfCompaction(LogIndex notAbove, long olderThan, Offset? before = null)
    {
        lock (_state.Gate)
        {
            LogIndex mapped = MappedTo();
            long clean = 0, dirty = 0, offsets = 0;
            (LogIndex upTo, Offset end) = (LogIndex.Zero, Offset.Zero);
            foreach (Segment segment in Compactable(notAbove, olderThan, before))
            {
                upTo = segment.LastIndex;
                if (segment.LastIndex <= mapped)
                {
                    clean += segment.Length;
                    continue;
                }

                dirty += segment.Length;
                offsets += segment.NextOffset - segment.FirstOffset;
                end = segment.NextOffset;
            }

            return new CompactionNeed(upTo, clean, dirty, offsets) { DirtyEnd = end };
        }
    }

    /// <summary>
    /// Any thread. Begins a pass over what <see cref="NeedOfCompaction"/> counts; null if nothing is dirty.
    /// </summary>
    /// <param name="repeats">Also begins if nothing is dirty, to drop what has expired since the last pass.</param>
    public LogCompaction? BeginCompaction(
        ICompactionPolicy policy, LogIndex notAbove, long olderThan, Offset? before = null, bool repeats = false)
    {
        lock (_state.Gate)
        {
            Segment[] segments = [.. Compactable(notAbove, olderThan, before)];
            LogIndex mapped = MappedTo();
            if (segments.Length == 0 || segments[^1].LastIndex < (repeats ? mapped : mapped + 1))
                return null;
            LogIndex from = LogIndex.Max(mapped + 1, _state.FirstIndex);
            return new LogCompaction(
                _files, _state, OnDamage, policy, segments, from,
                Math.Min(_writer.Options.SegmentBytes, _resources.MaxSegmentBytes), _resources.Reserve);
        }
    }

    /// <summary>
    /// DISK. Closes the active segment durably and without a new entry, so that a full disk can compact it. Does
    /// nothing if the disk has no space for another segment.
    /// </summary>
    public void SealActiveSegment()
    {
        if (Locked(static state => state is { IsClosed: false, PendingCut: null, Damage: null })
            && _resources.Reserve.TryTakeForProgress(SpaceCheck.NewSegmentBytes, freesSpace: true))
        {
            _writer.Seal();
        }
    }

    /// <summary>Any thread, may block. Whether the first segment holds enough deleted records to rewrite it.</summary>
    public bool NeedsTrim() => _retention.FindTrimmable() is not null;

    /// <summary>Any thread, may block. Begins that rewrite; null if it is not needed or not yet possible.</summary>
    /// <param name="notAbove">The clean point.</param>
    public LogCompaction? BeginTrim(LogIndex notAbove)
    {
        if (_retention.FindTrimmable() is not { } first)
            return null;

        lock (_state.Gate)
        {
            return Compactable(notAbove, long.MaxValue, null).FirstOrDefault() != first ? null : new LogCompaction(
                _files, _state, OnDamage, new DeletedPrefix(_state.LogStartOffset), [first], first.FirstIndex, 0,
                _resources.Reserve);
        }
    }

    /// <summary>
    /// DISK. Replaces the source segments with a compacted one; durable on return. Returns false and discards the file
    /// if the sources were deleted or changed. The pass must then end, or it could drop a later tombstone whose record
    /// is still in the sources.
    /// </summary>
    public bool Adopt(CompactedSegment ready)
    {
        bool isWanted;
        lock (_state.Gate)
            isWanted = PlaceOf(ready) >= 0;
        if (!isWanted)
        {
            _files.TryDeleteUnfinished(ready);
            return false;
        }

        if (ready.Head is { } head)
        {
            AdoptSplit(ready, head);
            return true;
        }

        SegmentIndex index = ready.Segment.Index!;
        _files.Finish(ready);
        lock (_state.Gate)
        {
            Segment[] segments = _state.Segments;
            int at = Array.IndexOf(segments, ready.Sources[0]);
            _state.Segments = [.. segments[..at], ready.Segment, .. segments[(at + ready.Sources.Count)..]];
            _state.NoteCleaned();
            _state.DropCleaned();
        }

        _files.DeleteFromFront(ready.Sources);
        _files.TryRewriteIndex(ready.Segment, index);
        return true;
    }

    private void AdoptSplit(CompactedSegment ready, Segment head)
    {
        Segment[] segments = _state.Segments;
        int at = Array.IndexOf(segments, ready.Sources[0]);
        Segment tail = ready.Segment, next = segments[at + 1];
        SegmentHeader nextHeader = next.Header with
        {
            PreviousFirstIndex = tail.FirstIndex,
            PreviousLength = tail.Length,
            PreviousMaxTimestamp = tail.MaxTimestamp,
        };

        // The journal identifies a segment by the header that it first saw, so a replay would skip later entries too.
        _writer.Journal.Discard();
        var split = new SplitFile(_resources.FileSystem, _files);
        split.Write(head.Header, tail.Header, nextHeader);
        try
        {
            _files.Finish(ready);
            _files.Forget([tail]);
            lock (_state.Gate)
            {
                _state.Segments = [.. segments[..at], head, tail, .. segments[(at + 1)..]];
                _state.NoteCleaned();
            }

            split.Complete(head, next, nextHeader);
        }
        catch (StorageException failure) when (failure is not FlushFailedException)
        {
            // Only recovery can complete the split, and nothing may be written to the log before that.
            throw new FlushFailedException($"could not complete the split of {head.Path}: {failure.Message}", failure);
        }

        // An index file is valid only for one header.
        foreach (Segment changed in new[] { head, tail, next })
        {
            if (changed.Index is { } index)
                _files.TryRewriteIndex(changed, index);
        }
    }

    /// <summary>Under the gate.</summary>
    private IEnumerable<Segment> Compactable(LogIndex notAbove, long olderThan, Offset? before)
    {
        if (_state.IsClosed || _state.Damage is not null || _state.PendingCut is not null)
            yield break;

        // The next segment must be durable, so that none of these can become the last. A flushed entry proves that.
        LogIndex flushed = _writer.IsActiveSegmentDurable ? _state.Flushed : _state.Flushed - 1;
        notAbove = LogIndex.Min(notAbove, LogIndex.Min(flushed, CoveredIndex));
        Segment[] segments = _state.Segments;
        for (int i = 0; i < segments.Length - 1 && segments[i].LastIndex <= notAbove; i++)
        {
            if (_recordTimes.NewestTime(segments[i]) > olderThan || segments[i].NextOffset > before)
                yield break;
            yield return segments[i];
        }
    }

    /// <summary>
    /// Under the gate. The last index that a completed pass has mapped, as recorded in the segment where it ended. An
    /// unfinished pass records its goal only in segments that end before it, and those are ignored.
    /// </summary>
    private LogIndex MappedTo()
    {
        LogIndex mapped = LogIndex.Zero;
        foreach (Segment segment in _state.Segments)
        {
            if (segment.Header.Cleaned is { } range && range.CleanTo <= range.LastIndex)
                mapped = LogIndex.Max(mapped, range.CleanTo);
        }

        return mapped;
    }

    /// <summary>Under the gate. The position of the sources in the log, or −1 if they cannot be replaced.</summary>
    private int PlaceOf(CompactedSegment ready)
    {
        Segment[] segments = _state.Segments;
        int at = Array.IndexOf(segments, ready.Sources[0]);
        bool isThere = at >= 0 && at + ready.Sources.Count < segments.Length
            && _state is { IsClosed: false, PendingCut: null, Damage: null }
            && ready.Segment.LastIndex <= _state.Flushed;
        for (int i = 0; isThere && i < ready.Sources.Count; i++)
            isThere = segments[at + i] == ready.Sources[i];
        return isThere ? at : -1;
    }
}
