using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// The disk loop's side of a log. A round applies a pending truncation, writes the waiting entries, flushes them
/// together with other logs, and publishes the result. One round runs at a time. A new segment is created only after
/// its predecessor is completely flushed.
/// </summary>
internal sealed class LogWriter
{
    private readonly LogFiles _files;
    private readonly LogState _state;
    private readonly LogMarks _marks;

    /// <summary>Only during a write.</summary>
    private WriteBuffers? _buffers;
    private FileLease? _lease;
    private int _indexWritten;
    private readonly CacheTrim _trim;
    private bool _isDirty;
    private volatile bool _isDirectoryDirty;
    private bool _mustCut;
    private bool _usesJournal;

    public LogWriter(
        LogFiles files, LogState state, LogMarks marks, LogOptions options, LogResources resources, CacheTrim trim)
    {
        Room = new SpaceCheck(resources, state);
        _files = files;
        _state = state;
        _marks = marks;
        _trim = trim;
        Options = options;
        _indexWritten = (state.Active?.Index?.Count - state.Active?.UnstoredPoints) ?? 0;
    }

    public LogOptions Options { get; set; }

    public bool AllowsDirectWrites { get; set; }

    public SpaceCheck Room { get; }

    /// <summary>Any thread, under the log's gate. Whether the active segment's header and name are flushed.</summary>
    public bool IsActiveSegmentDurable => !_isDirectoryDirty;

    private long SegmentBytes => Math.Min(Options.SegmentBytes, Room.MaxSegmentBytes);

    private List<LogEntry> Batch => _buffers!.Batch;

    private WritePieces Pieces => _buffers!.Pieces;

    private List<IndexRecord> Points => _buffers!.Points;

    public JournalLink Journal { get; } = new();

    public WriteOutcome WritePending()
    {
        _usesJournal = true;
        _buffers = WriteBuffers.Rent();
        LogIndex? cut = _state.TakeUnwritten(Batch, Options.RoundBytes, out bool hasMore);
        return Write(cut, hasMore);
    }

    /// <summary>A round that never touches the journal. Null if a cut is pending, because that needs it.</summary>
    public WriteOutcome? TryWriteWithoutJournal()
    {
        bool hasMore;
        lock (_state.Gate)
        {
            if (_state.PendingCut is not null)
                return null;
            _buffers = WriteBuffers.Rent();
            _state.TakeUnwritten(Batch, Options.RoundBytes, out hasMore);
        }

        _usesJournal = false;
        Journal.CoversSegment = false;
        return Write(null, hasMore);
    }

    public void CollectDirty(FlushPlanner planner)
    {
        if (_usesJournal && Journal.Writer is { } journal)
            planner.Add(journal);
        if (_isDirty && _lease is not null && !Journal.CoversSegment)
            planner.Add(_lease.File);
        if (_isDirectoryDirty)
            planner.AddDirectory(_files.Directory);
    }

    public void Flushed(in WriteOutcome outcome)
    {
        _isDirty = false;
        _isDirectoryDirty = false;
        Segment? active;
        LogIndex flushed;
        lock (_state.Gate)
        {
            _state.FlushedUpTo(outcome.LastIndex);
            flushed = _state.Flushed;
            active = _state.Active;
        }

        _marks.RecordIfDue(flushed);
        if (active is not null && _lease is not null)
            _trim.DropWritten(active, _lease.File, isRolling: false);
        LetGo();
    }

    /// <summary>Closes the active segment and starts a new one.</summary>
    public Segment? Roll()
    {
        if (_state.Active is not { IsEmpty: false } active)
            return _state.Active;
        Hold(active).File.Flush();

        // Flush its directory entry too: a segment that is missing before a later one looks like corruption.
        FlushName();
        WriteIndex(active, all: true, flush: true);
        lock (_state.Gate)
            _state.FlushedUpTo(active.LastIndex);
        _marks.Record(active.LastIndex);
        _trim.DropWritten(active, _lease!.File, isRolling: true);
        return Begin(active);
    }

    /// <summary>Rolls, or keeps the active segment if the disk has no space for another.</summary>
    public Segment? TryRoll()
    {
        try
        {
            return Roll();
        }
        catch (StorageFullException)
        {
            return _state.Active;
        }
    }

    /// <summary>Rolls between two rounds, and makes the new segment durable.</summary>
    public void Seal()
    {
        CutUnfinished();
        TryRoll();
        SecureBeginning();
        LetGo();
    }

    /// <summary>
    /// Makes a new active segment durable before the others are deleted, or a power loss could leave none.
    /// </summary>
    public void SecureBeginning()
    {
        if (_isDirectoryDirty && _state.Active is { } active)
        {
            Hold(active).File.FlushWithMetadata();
            _isDirty = false;
        }

        FlushName();
    }

    /// <summary>Flushes and publishes everything that was written, for a clean shutdown.</summary>
    public void Close()
    {
        if (_state.Active is { } active)
        {
            if (_isDirty || _state.Flushed < _state.Written)
                Hold(active).File.Flush();
            _files.TryAppendIndex(active, _indexWritten, active.Index!.Count);
            FlushName();
            lock (_state.Gate)
                _state.FlushedUpTo(_state.Written);
            _marks.Record(_state.Flushed);
        }

        _isDirty = false;
        LetGo();
    }

    public void LetGo()
    {
        if (_isDirty)
            return;
        _lease?.Dispose();
        _lease = null;
    }

    /// <summary>Releases the file without flushing it, when the log is disposed.</summary>
    public void Abandon()
    {
        _isDirty = false;
        LetGo();
    }

    private WriteOutcome Write(LogIndex? cut, bool hasMore)
    {
        long bytes = 0;
        StorageException? error = null;
        try
        {
            if (cut is { } from)
                CutFrom(from);
            cut = null;
            CutUnfinished();
            bytes = WriteBatch();
        }
        catch (StorageException failure) when (failure is not FlushFailedException)
        {
            error = failure;
            _mustCut = true;
            Room.Failed(failure);
        }
        finally
        {
            _buffers!.Return();
            _buffers = null;
        }

        return Finish(cut, bytes, hasMore, error);
    }

    private WriteOutcome Finish(LogIndex? cutLeft, long bytes, bool hasMore, StorageException? error)
    {
        lock (_state.Gate)
        {
            _state.InFlight = LogIndex.Zero;
            if (cutLeft is { } left && (_state.PendingCut is null || left < _state.PendingCut))
                _state.PendingCut = left;
            return new WriteOutcome
            {
                Status = error switch
                {
                    null => WriteStatus.Ok,
                    StorageFullException => WriteStatus.Full,
                    _ => WriteStatus.Failed,
                },
                LastIndex = _state.Written,
                LastTerm = _state.TermOf(_state.Written) ?? Term.Zero,
                Bytes = bytes,
                NeedsFlush = _isDirty || _isDirectoryDirty,
                IsJournaled = _isDirty && Journal.CoversSegment,
                HasMore = hasMore,
                Error = error,
            };
        }
    }

    private long WriteBatch()
    {
        long bytes = 0;
        int at = 0;
        int count = Room.Count(Batch);
        while (at < count)
        {
            if (SegmentFor(Batch[at]) is not { } segment)
                return bytes;
            IndexRecord end = segment.End;
            do
                end = Place(segment, end, Batch[at++]);
            while (at < count && Fits(segment, end, Batch[at]) && !DeletesFrom(segment, Batch[at]));

            bool followsDurable = _usesJournal && (!_isDirty || Journal.CoversSegment);
            MarkDirty();
            if (AllowsDirectWrites && _trim.ShouldBypass(Pieces.Bytes))
                Hold(segment).File.AppendDirect(Pieces.Pieces, segment.Length);
            else
                Hold(segment).File.Write(Pieces.Pieces, segment.Length);
            bytes += Pieces.Bytes;
            Publish(segment, end);
            if (followsDurable && at == count)
                Journal.Offer(segment, Pieces);
            Pieces.Clear();
            WriteIndex(segment, all: false, flush: false);
        }

        return count == Batch.Count ? bytes : throw SpaceCheck.Full(_files.Directory);
    }

    private bool Fits(Segment segment, in IndexRecord end, in LogEntry entry) => segment.Header.Cleaned is null
        && (end.Index == segment.FirstIndex || end.Position + entry.Length <= SegmentBytes);

    // Such an entry starts a new segment on every replica. Otherwise it would itself keep the old one on disk.
    private static bool DeletesFrom(Segment segment, in LogEntry entry) =>
        entry is { Kind: EntryKind.LogStart, Payload.Length: LogStartPayload.Size }
        && LogStartPayload.Read(entry) is var (index, offset) && (offset > segment.FirstOffset || index == entry.Index);

    /// <summary>The segment to write an entry to; null if a new one is needed while a truncation is pending.</summary>
    private Segment? SegmentFor(in LogEntry entry)
    {
        Segment? active = _state.Active;
        if (active is null)
            return Begin(null);
        if (Fits(active, active.End, entry) && (active.IsEmpty || !_files.IsOlder(active, Options.RollAgeOf(active))))
            return DeletesFrom(active, entry) ? TryRoll() : active;
        return Roll();
    }

    private IndexRecord Place(Segment segment, in IndexRecord end, in LogEntry entry)
    {
        IndexRecord? last = Points.Count > 0 ? Points[^1]
            : segment.Index!.Count > 0 ? segment.Index[segment.Index.Count - 1] : null;
        if (last is null || end.Position - last.Value.Position >= SegmentIndex.Spacing || last.Value.Term != entry.Term)
        {
            Points.Add(new IndexRecord(
                entry.Index, entry.Offset, entry.Term, end.Position, end.MaxTimestampBefore, _state.Flushed));
        }

        Pieces.Add(entry, isAlone: Batch.Count == 1);
        segment.Times.Appended(entry, _files.Now);
        return new IndexRecord(
            entry.Index + 1, entry.NextOffset, entry.Term, end.Position + entry.Length,
            Math.Max(end.MaxTimestampBefore, entry.MaxTimestamp), LogIndex.Zero);
    }

    private void Publish(Segment segment, in IndexRecord end)
    {
        lock (_state.Gate)
        {
            foreach (IndexRecord point in Points)
                segment.Index!.Add(point);
            segment.MoveEndTo(end);
            _state.Written = LogIndex.Max(_state.Written, LogIndex.Min(segment.LastIndex, _state.Floor - 1));
        }

        Points.Clear();
    }

    private void MarkDirty()
    {
        _isDirty = true;
        Journal.CoversSegment = false;
    }

    private void FlushName()
    {
        if (_isDirectoryDirty)
            _files.FlushDirectory();
        _isDirectoryDirty = false;
    }

    /// <summary>
    /// Creates the next segment. Returns null if the log was truncated during this round: the terms in memory then
    /// differ from those in the files, which the header must describe.
    /// </summary>
    private Segment? Begin(Segment? last)
    {
        _lease?.Dispose();
        _lease = null;
        _isDirty = false;
        SegmentHeader header;
        lock (_state.Gate)
        {
            if (_state.PendingCut is not null)
                return null;
            header = _files.HeaderBehind(last, _state);
        }

        (Segment segment, FileLease lease) = _files.Create(header);
        _lease = lease;
        MarkDirty();
        _isDirectoryDirty = true;
        _indexWritten = 0;
        lock (_state.Gate)
            _state.Segments = [.. _state.Segments, segment];
        return segment;
    }

    /// <summary>Truncates the files from an index on, durably, so that no removed entry can reappear.</summary>
    private void CutFrom(LogIndex from)
    {
        Journal.Discard();
        _marks.LowerBelow(from);
        int segments = _state.Segments.Length;
        Segment[] kept = [.. _state.Segments.Where((segment, i) => i == 0 || segment.FirstIndex < from)];
        if (kept.Length < segments)
        {
            Segment[] dropped = _state.Segments[kept.Length..];
            lock (_state.Gate)
                _state.Segments = kept;
            _lease?.Dispose();
            _lease = null;
            _files.Delete(dropped);
        }

        if (kept.Length == 0)
            return;
        Segment active = kept[^1];
        SegmentIndex index = active.Index ?? _files.LoadIndex(active);
        if (active.LastIndex < from)
        {
            _indexWritten = kept.Length < segments ? index.Count : _indexWritten;
            return;
        }

        CutActive(active, index, from);
    }

    /// <summary>
    /// Truncates the index before the segment: its records hold flush marks, which must not outlive the entries that
    /// they cover.
    /// </summary>
    private void CutActive(Segment active, SegmentIndex index, LogIndex from)
    {
        IFile file = Hold(active).File;
        IndexRecord end = _files.Find(file, active, index, from);
        lock (_state.Gate)
        {
            index.TruncateFrom(from);
            active.Index = index;
            _state.MoveEndTo(active, end);
        }

        _files.RewriteIndex(active, index, flush: true);
        _indexWritten = index.Count;
        LogFiles.CutTo(file, active);
    }

    /// <summary>Removes the partial bytes that a failed write left after the segment's end.</summary>
    private void CutUnfinished()
    {
        if (_mustCut && _state.Active is { } active && Hold(active).File is var file && file.Length > active.Length)
        {
            file.SetLength(active.Length);
            file.FlushWithMetadata();
        }

        _mustCut = false;
    }

    private FileLease Hold(Segment segment)
    {
        if (_lease?.Path != segment.Path)
        {
            _lease?.Dispose();
            _lease = null;
            _lease = _files.Lease(segment.Path);
        }

        return _lease;
    }

    private void WriteIndex(Segment segment, bool all, bool flush)
    {
        int count = segment.Index!.Count;
        if (count - _indexWritten >= (all ? 1 : SegmentIndexFile.RecordsAtOnce))
        {
            _files.AppendIndex(segment, _indexWritten, count);
            _indexWritten = count;
        }

        if (flush)
            _files.FlushIndex(segment);
    }
}
