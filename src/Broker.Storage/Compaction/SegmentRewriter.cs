using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// Writes the file that replaces some segments: their kept entries in order, with hole frames for the dropped ones.
/// Every index and offset of the sources is covered by an entry or a hole.
/// </summary>
internal sealed class SegmentRewriter : IDisposable
{
    private const int PieceSize = 1 << 20;

    private readonly LogFiles _files;
    private readonly DiskReserve _reserve;
    private readonly IReadOnlyList<Segment> _sources;
    private readonly Segment _segment;
    private readonly CompactedSegment _result;
    private readonly IFile _file;
    private readonly SegmentIndex _index = new();
    private readonly SharedBuffer _piece = SharedBuffer.Rent(PieceSize);
    private int _filled;
    private bool _isFinished;
    private IndexRecord _end;

    /// <summary>The pending hole. It never spans terms, so that a scan of the file finds the start of each.</summary>
    private (LogIndex First, LogIndex Last, Term Term, Offset Offset, long Span)? _hole;

    private SegmentRewriter(LogFiles files, DiskReserve reserve, CompactedSegment result)
    {
        (_files, _reserve, _result) = (files, reserve, result);
        (_segment, _sources) = (result.Segment, result.Sources);
        _segment.Index = _index;
        foreach (Segment source in _sources)
            _segment.Times.Merge(source.Times);
        _end = _segment.Beginning;
        _file = files.CreateApart(result.UnfinishedPath);
    }

    public long Written => _end.Position;

    public static SegmentRewriter ForCompaction(
        LogFiles files, DiskReserve reserve, IReadOnlyList<Segment> sources, LogIndex cleanTo)
    {
        Segment first = sources[0], last = sources[^1];
        long touched = sources.Max(static source => source.Header.Cleaned?.LastCleaned.Value ?? 0);
        SegmentHeader header = first.Header with
        {
            CreatedAt = last.Header.CreatedAt,
            Cleaned = new CleanedRange(
                1 + sources.Max(static source => source.Header.Generation),
                last.LastIndex, last.NextOffset, 0, -1, cleanTo, LogIndex.Max(cleanTo, new LogIndex(touched))),
        };
        return new(files, reserve, new CompactedSegment(new Segment(files.Directory, header), sources));
    }

    /// <summary>For the entries of a segment that follow its head. The caller must keep all of them.</summary>
    /// <param name="rolled">The header that the next segment would have got, had the log rolled after the head.</param>
    public static SegmentRewriter ForSplit(
        LogFiles files, DiskReserve reserve, Segment source, Segment head, SegmentHeader rolled)
    {
        SegmentHeader header = rolled with
        {
            LogStartIndex = source.Header.LogStartIndex,
            LogStartOffset = source.Header.LogStartOffset,

            // After a restart, this bounds the time of the head's last append, from which retention may count.
            CreatedAt = Math.Max(source.Header.CreatedAt, source.Times.LastAppend),
            Cleaned = source.Header.Cleaned is { } range ? range with { Length = 0 } : null,
        };
        var tail = new Segment(files.Directory, header);
        return new(files, reserve, new CompactedSegment(tail, [source]) { Head = head });
    }

    public void Keep(in LogEntry entry)
    {
        EndHole();
        Append(entry);
    }

    public void Replace(in LogEntry entry, ReadOnlyMemory<byte> payload, long maxTimestamp)
    {
        EndHole();
        SharedBuffer frame = SharedBuffer.Rent(EntryFrame.HeaderSize + payload.Length);
        payload.Span.CopyTo(frame.Span[EntryFrame.HeaderSize..]);
        var header = new EntryHeader
        {
            Index = entry.Index,
            Term = entry.Term,
            Kind = entry.Kind,
            Offset = entry.Offset,
            OffsetSpan = entry.OffsetSpan,
            MaxTimestamp = maxTimestamp,
            Mark = entry.Mark,
        };
        Append(EntryFrame.Seal(frame, 0, payload.Length, header));
        frame.Release();
    }

    /// <summary>Drops an entry or an existing hole, by extending the pending hole or starting one.</summary>
    public void Skip(in LogEntry entry)
    {
        if (_hole is { } open && open.Term == entry.Term && open.Span + entry.OffsetSpan <= int.MaxValue)
        {
            _hole = open with { Last = entry.LastIndex, Span = open.Span + entry.OffsetSpan };
            return;
        }

        EndHole();
        _hole = (entry.Index, entry.LastIndex, entry.Term, entry.Offset, entry.OffsetSpan);
    }

    /// <summary>Completes the file. Its content is durable on return, but it still has its temporary name.</summary>
    public CompactedSegment Finish()
    {
        EndHole();
        WritePiece();
        _segment.MoveEndTo(_end);
        if (_end.Index != _sources[^1].LastIndex + 1 || _end.Offset != _sources[^1].NextOffset)
            throw new InvalidOperationException($"{_segment.Path} ends at {_end}, unlike its source segments");
        _segment.RestateEnd();
        _file.Write(_segment.Header.ToBytes(), 0);
        _file.FlushWithMetadata();
        _file.DropCacheBehind(0, _segment.Length);
        _isFinished = true;
        return _result;
    }

    public void Dispose()
    {
        _piece.Release();
        _file.Dispose();
        if (!_isFinished)
            _files.TryDeleteUnfinished(_result);
    }

    private void EndHole()
    {
        if (_hole is not { } hole)
            return;
        _hole = null;
        SharedBuffer frame = SharedBuffer.Rent(HoleFrame.Size);
        Append(HoleFrame.Write(frame, 0, hole.First, hole.Last, hole.Term, hole.Offset, (int)hole.Span));
        frame.Release();
    }

    private void Append(in LogEntry entry)
    {
        if (SegmentIndexFile.Wants(_index, _end.Position, entry.Term))
        {
            _index.Add(new IndexRecord(
                entry.Index, entry.Offset, entry.Term, _end.Position, _end.MaxTimestampBefore, LogIndex.Zero));
        }

        if (_filled + entry.Length > PieceSize)
            WritePiece();
        if (entry.Length > PieceSize)
        {
            Write(entry.Frame.Span, _end.Position);
        }
        else
        {
            entry.Frame.Span.CopyTo(_piece.Span[_filled..]);
            _filled += entry.Length;
        }

        _end = new IndexRecord(
            entry.LastIndex + 1, entry.NextOffset, entry.Term, _end.Position + entry.Length,
            Math.Max(_end.MaxTimestampBefore, entry.MaxTimestamp), LogIndex.Zero);
    }

    private void WritePiece()
    {
        if (_filled > 0)
            Write(_piece.Span[.._filled], _end.Position - _filled);
        _filled = 0;
    }

    private void Write(ReadOnlySpan<byte> bytes, long position)
    {
        if (!_reserve.TryTakeForRewrite(bytes.Length))
            throw new StorageFullException("not enough disk space for the compacted segment");
        _file.Write(bytes, position);
    }
}
