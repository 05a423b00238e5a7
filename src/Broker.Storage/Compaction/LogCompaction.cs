using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// One compaction pass over a log: maps the keys of the dirty entries, then rewrites the segments up to the last mapped
/// entry, oldest first. It runs in steps of about a megabyte, so that the caller can throttle it. One caller at a time,
/// concurrently with the log's other users; it opens its own file handles. A failure ends the pass and leaves some
/// segments compacted further than others. The next pass starts over. A segment that exceeds the free disk space is
/// split before it is rewritten, see <see cref="SplitFile"/>.
/// </summary>
internal sealed class LogCompaction : IDisposable
{
    private const long StepBytes = 1 << 20;

    private readonly LogFiles _files;
    private readonly LogState _state;
    private readonly Action<LogDamage> _damaged;
    private readonly ICompactionPolicy _policy;
    private readonly DiskReserve _reserve;
    private readonly List<Segment> _segments;
    private readonly LogIndex _from;
    private readonly long _segmentBytes;
    private readonly IEnumerator<CompactionStep> _steps;
    private CompactedSegment? _ready;
    private LogIndex _rewriting;

    /// <summary>The offset after <see cref="MappedTo"/>. An earlier pass may have mapped the batch before it.</summary>
    private Offset _mappedEnd;

    /// <param name="segments">All closed segments that may be compacted, from the start of the log.</param>
    /// <param name="from">The first entry that no pass has mapped; it may be the one after the segments.</param>
    internal LogCompaction(
        LogFiles files, LogState state, Action<LogDamage> damaged, ICompactionPolicy policy, Segment[] segments,
        LogIndex from, long segmentBytes, DiskReserve reserve)
    {
        _files = files;
        _state = state;
        _damaged = damaged;
        _policy = policy;
        _reserve = reserve;
        _segments = [.. segments];
        _from = from;
        _segmentBytes = segmentBytes;
        MappedTo = from - 1;
        _mappedEnd = segments[^1].NextOffset;
        _steps = Run().GetEnumerator();
    }

    /// <summary>The last index whose keys the policy has mapped.</summary>
    public LogIndex MappedTo { get; private set; }

    /// <summary>The first entry's keys did not fit: this log cannot be compacted without a larger key map.</summary>
    public bool IsStuck { get; private set; }

    /// <summary>Whether no file is partly written, so that another pass can use all free disk space.</summary>
    public bool IsBetweenSegments => _rewriting == LogIndex.Zero || _ready is not null;

    /// <summary>Runs one step; false if the pass is over. The previous step's segment must be adopted first.</summary>
    /// <exception cref="StorageException">
    /// An I/O error, or corruption. Corruption is also reported to the log.
    /// </exception>
    public bool TryStep(out CompactionStep step)
    {
        if (_ready is { } left && _state.Segments.Contains(left.Sources[0]))
            throw new InvalidOperationException($"{left.Segment.Path} was not added to the log");
        bool hasMore;
        try
        {
            hasMore = _steps.MoveNext();
        }
        catch (StorageFullException)
        {
            _state.LastUnfitRewrite = _rewriting;
            throw;
        }

        step = hasMore ? _steps.Current : default;
        _ready = step.Ready;
        return hasMore;
    }

    /// <summary>Also deletes the last step's segment, if it was not adopted.</summary>
    public void Dispose()
    {
        _steps.Dispose();
        if (_ready is { } left)
            _files.TryDeleteUnfinished(left);
    }

    private IEnumerable<CompactionStep> Run()
    {
        foreach (CompactionStep step in Map())
            yield return step;
        IsStuck = MappedTo < _from && _from <= _segments[^1].LastIndex;
        if (IsStuck)
            yield break;
        for (int at = 0; at < _segments.Count && _segments[at].FirstIndex <= MappedTo;)
        {
            _rewriting = _segments[at].FirstIndex;
            long room = _reserve.MeasureRoomForRewrite();
            if (HeadOf(_segments[at], room) is { } head)
            {
                foreach (CompactionStep step in Split(at, head))
                    yield return step;
                continue;
            }

            Segment[] group = GroupFrom(at, Math.Min(_segmentBytes, room));
            at += group.Length;
            foreach (CompactionStep step in Rewrite(group))
                yield return step;
        }
    }

    private IEnumerable<CompactionStep> Map()
    {
        foreach (Segment segment in _segments)
        {
            if (segment.LastIndex < _from)
                continue;
            using IFile file = Open(segment);
            using var cursor = new FrameCursor(file, segment.Beginning, segment.Length);
            long counted = cursor.Position;
            while (TryStep(cursor, segment))
            {
                if (cursor.Entry.LastIndex >= _from && !TryMap(cursor.Entry))
                    yield break;
                if (cursor.Position - counted >= StepBytes)
                {
                    yield return new CompactionStep(cursor.Position - counted, 0, null);
                    counted = cursor.Position;
                }
            }

            yield return new CompactionStep(cursor.Position - counted, 0, null);
        }
    }

    private bool TryMap(in LogEntry entry)
    {
        if (entry.Kind is EntryKind.Data && !_policy.TryMap(entry))
            return false;
        (MappedTo, _mappedEnd) = (entry.LastIndex, entry.NextOffset);
        return true;
    }

    private Segment[] GroupFrom(int first, long maxBytes)
    {
        long bytes = _segments[first].Length;
        int end = first + 1;
        while (end < _segments.Count && _segments[end].FirstIndex <= MappedTo
            && bytes + _segments[end].Length <= maxBytes)
        {
            bytes += _segments[end++].Length;
        }

        return [.. _segments[first..end]];
    }

    /// <summary>What remains of a segment after the next split. Null if it fits, or cannot be made to fit.</summary>
    private Segment? HeadOf(Segment segment, long room)
    {
        // The tail must still fit when its turn comes, although other writes take some of the space.
        long tailBytes = room / 4 * 3;

        // Each split costs disk blocks. If those would use up the space, a rewrite that may keep little is tried first.
        bool isCostly = segment.Length / Math.Max(1, tailBytes) > room / 2 / SpaceCheck.NewSegmentBytes;
        if (segment.Length <= room || (isCostly && _state.LastUnfitRewrite != segment.FirstIndex))
            return null;
        if (_files.TryLoadIndex(segment, _state) is not { Count: > 1 } index)
            return null;

        int point = Math.Clamp(index.FloorByPosition(segment.Length - tailBytes) + 1, 1, index.Count - 1);
        return segment.Length - index[point].Position <= room ? segment.HeadBefore(index, point) : null;
    }

    private IEnumerable<CompactionStep> Split(int at, Segment head)
    {
        Segment source = _segments[at];
        SegmentHeader? rolled;
        lock (_state.Gate)
            rolled = _state.Segments.Contains(source) ? _files.HeaderBehind(head, _state) : null;
        using var into = SegmentRewriter.ForSplit(_files, _reserve, source, head, rolled ?? throw Deleted(source));
        using (IFile file = Open(source))
        {
            using var cursor = new FrameCursor(file, head.End, source.Length);
            long counted = cursor.Position;
            while (TryStep(cursor, source))
            {
                into.Keep(cursor.Entry);
                if (cursor.Position - counted >= StepBytes || cursor.Position == source.Length)
                {
                    yield return new CompactionStep(cursor.Position - counted, cursor.Position - counted, null);
                    counted = cursor.Position;
                }
            }
        }

        CompactedSegment ready = into.Finish();
        _segments[at] = head;
        _segments.Insert(at + 1, ready.Segment);
        yield return new CompactionStep(0, 0, ready);
    }

    private IEnumerable<CompactionStep> Rewrite(Segment[] group)
    {
        using var into = SegmentRewriter.ForCompaction(_files, _reserve, group, MappedTo);
        long read = 0, wasWritten = 0;
        foreach (Segment source in group)
        {
            using IFile file = Open(source);
            using var cursor = new FrameCursor(file, source.Beginning, source.Length);
            long counted = cursor.Position;
            while (TryStep(cursor, source))
            {
                Take(cursor.Entry, into);
                if (cursor.Position - counted >= StepBytes)
                {
                    yield return new CompactionStep(cursor.Position - counted, into.Written - wasWritten, null);
                    (counted, wasWritten) = (cursor.Position, into.Written);
                }
            }

            read += cursor.Position - counted;
            file.DropCacheBehind(0, source.Length);
        }

        CompactedSegment ready = into.Finish();
        yield return new CompactionStep(read, into.Written - wasWritten, ready);
    }

    private void Take(in LogEntry entry, SegmentRewriter into)
    {
        bool stays = entry.Kind is EntryKind.Configuration or EntryKind.LogStart or EntryKind.Checkpoint;
        if (entry.Kind is not EntryKind.Hole && (stays || entry.Index > MappedTo))
        {
            into.Keep(entry);
            return;
        }

        CompactionVerdict verdict = entry.Kind is EntryKind.Data
            ? _policy.Clean(entry, isLast: entry.NextOffset == _mappedEnd)
            : CompactionVerdict.Drop;
        if (verdict.Payload is { } payload)
            into.Replace(entry, payload, verdict.MaxTimestamp);
        else if (verdict.Keeps)
            into.Keep(entry);
        else
            into.Skip(entry);
    }

    private IFile Open(Segment segment)
    {
        if (_files.OpenApart(segment.Path) is { } file)
            return file;
        return Fail<IFile>(segment, new LogDamage(segment.FirstIndex, segment.Path, 0, "the file is missing"));
    }

    private bool TryStep(FrameCursor cursor, Segment segment)
    {
        if (cursor.TryStep())
            return true;
        if (cursor.Problem.Length == 0 && cursor.NextIndex > segment.LastIndex)
            return false;
        string what = cursor.Problem.Length > 0 ? cursor.Problem : $"the file ends before entry {cursor.NextIndex}";
        return Fail<bool>(segment, new LogDamage(cursor.NextIndex, segment.Path, cursor.Position, what));
    }

    /// <summary>
    /// Ends the pass. Reports corruption, unless the segment was deleted or the log closed meanwhile.
    /// </summary>
    private T Fail<T>(Segment segment, LogDamage damage)
    {
        bool isGenuine;
        lock (_state.Gate)
            isGenuine = !_state.IsClosed && _state.Segments.Contains(segment);
        if (isGenuine)
            _damaged(damage);
        throw isGenuine ? new LogDamagedException(damage) : Deleted(segment);
    }

    private static StorageException Deleted(Segment segment) => new($"{segment.Path} was deleted during compaction");
}
