using Broker.Model;

namespace Broker.Storage.Inspection;

/// <summary>
/// Reads all entries of a replica's files in order, and collects their problems. Changes nothing. After corruption in a
/// segment, it continues with the next segment.
/// </summary>
internal sealed class LogWalk : IDisposable
{
    private readonly IFileSystem _files;
    private readonly ReplicaDirectory _replica;
    private readonly List<string> _names;
    private readonly List<LogProblem> _problems = [];
    private readonly (Segment Head, Segment Next)? _split;
    private int _next;
    private Segment? _segment;
    private SegmentIndex? _index;
    private IFile? _file;
    private FrameCursor? _cursor;

    /// <param name="from">Skips the segments that end before this offset.</param>
    public LogWalk(IFileSystem files, ReplicaDirectory replica, Offset? from = null)
    {
        _files = files;
        _replica = replica;
        IReadOnlyList<string> names = files.ListFiles(replica.Path);
        if (names.Contains(SplitFile.Name))
            _split = SplitFile.ReadPending(files, replica.Path);
        List<(string Name, SegmentHeader? Header)> headers = [.. names
            .Where(name => Segment.TryParseName(name, out _))
            .Select(name => (name, ReadHeader(name)))];
        HashSet<string> superseded = SupersededSegments.Among(headers);
        headers.RemoveAll(one => superseded.Contains(one.Name));
        headers.RemoveRange(0, Math.Max(0, headers.FindLastIndex(one => one.Header?.FirstOffset < from)));
        _names = [.. headers.Select(one => one.Name)];
        CleanedIndex = new LogIndex(headers.Max(one => one.Header?.Cleaned?.LastCleaned.Value) ?? 0);
        foreach (string problem in replica.JournalProblems)
            _problems.Add(new LogProblem(true, replica.Path, 0, 0, $"the newest entries may be lost: {problem}"));
    }

    public IReadOnlyList<LogProblem> Problems => _problems;

    public int Segments => _names.Count;

    public long Bytes { get; private set; }

    /// <summary>The last compacted index. Up to it, other replicas may have kept more or fewer records.</summary>
    public LogIndex CleanedIndex { get; }

    public LogIndex FirstIndex { get; private set; } = new(1);

    /// <summary>The term of the entry before the first one.</summary>
    public Term PreviousTerm { get; private set; }

    public LogIndex LastIndex { get; private set; }

    public Term LastTerm { get; private set; }

    public Offset NextOffset { get; private set; }

    public LogEntry Entry => _cursor!.Entry;

    public long Position => _cursor!.EntryPosition;

    public string File => _names[_next - 1];

    public bool TryStep()
    {
        while (true)
        {
            if (_cursor is not null && _cursor.TryStep())
            {
                CheckPoint();
                CheckManifest();
                LastIndex = Entry.LastIndex;
                LastTerm = Entry.Term;
                NextOffset = Entry.NextOffset;
                return true;
            }

            if (_cursor is not null)
                Leave();
            if (_next == _names.Count)
                return false;
            Enter(_names[_next++]);
        }
    }

    public void Dispose()
    {
        _cursor?.Dispose();
        _file?.Dispose();
    }

    private SegmentHeader? ReadHeader(string name)
    {
        using IFile file = Open(name);
        return SegmentHeader.Read(file, out _);
    }

    /// <summary>Shows the segment as it will be after the journal is replayed and a split is completed.</summary>
    private IFile Open(string name)
    {
        string path = Path.Combine(_replica.Path, name);
        IFile file = _files.Open(path, FileMode.Open);
        if (_replica.Tail is { } tail && tail.SegmentName == name)
            file = new ReplayedSegment(file, [.. tail.AppendsFor(file)]);
        if (_split is not var (head, next))
            return file;
        if (path == head.Path && SplitFile.Holds(file, head))
            return new ReplayedSegment(file, [(0, head.Header.ToBytes())], head.Length);
        return path == next.Path && SplitFile.Holds(file, next)
            ? new ReplayedSegment(file, [(0, next.Header.ToBytes())])
            : file;
    }

    private void Enter(string name)
    {
        _file = Open(name);
        Bytes += _file.Length;
        SegmentHeader? header = SegmentHeader.Read(_file, out string problem);
        if (header is null)
        {
            Segment.TryParseName(name, out LogIndex index);
            bool isBeingBegun = _next == _names.Count && index > _replica.Known.Mark;
            Add(!isBeingBegun, 0, index, problem);
            _file.Dispose();
            return;
        }

        CheckHeader(header, name);
        _segment = new Segment(_replica.Path, header);
        _index = ReadIndex(_file.Length);
        _cursor = new FrameCursor(_file, _segment.Beginning, _file.Length);
    }

    private SegmentIndex? ReadIndex(long length)
    {
        if (!_files.FileExists(_segment!.IndexPath))
            return null;
        using IFile file = _files.Open(_segment.IndexPath, FileMode.Open);
        return SegmentIndexFile.Read(file, _segment, length);
    }

    private void CheckHeader(SegmentHeader header, string name)
    {
        Segment.TryParseName(name, out LogIndex named);
        if (header.FirstIndex != named)
            Add(true, 0, named, $"the header declares first entry {header.FirstIndex}");
        if (_next == 1)
        {
            FirstIndex = header.FirstIndex;
            LastIndex = header.FirstIndex - 1;
            LastTerm = PreviousTerm = header.PreviousTerm;
        }
        else if (header.FirstIndex != LastIndex + 1)
        {
            Add(true, 0, LastIndex + 1, $"the previous segment ends with entry {LastIndex}");
        }
        else if (header.FirstOffset != NextOffset)
        {
            Add(true, 0, named,
                $"it starts at offset {header.FirstOffset}, but the previous segment ends at {NextOffset}");
        }
        else if (header.PreviousTerm != LastTerm)
        {
            Add(true, 0, named,
                $"it expects previous term {header.PreviousTerm}, but the previous segment ends in term {LastTerm}");
        }

        LastIndex = header.FirstIndex - 1;
        NextOffset = header.FirstOffset;
    }

    private void Leave()
    {
        if (_cursor!.Problem.Length > 0)
        {
            bool isTorn = _next == _names.Count && _cursor.NextIndex > _replica.Known.Mark;
            Add(!isTorn, _cursor.Position, _cursor.NextIndex, _cursor.Problem + (isTorn ? ": a torn tail" : ""));
        }
        else if (_segment!.Header.Cleaned is { } cleaned && cleaned.LastIndex != LastIndex)
        {
            Add(true, _cursor.Position, LastIndex + 1, $"the header declares last entry {cleaned.LastIndex}");
        }
        else if (_next == _names.Count && LastIndex < _replica.Known.Mark)
        {
            Add(true, _cursor.Position, LastIndex + 1, $"the log is truncated: {_replica.Known.Mark} was flushed");
        }

        _cursor.Dispose();
        _file!.Dispose();
        _cursor = null;
    }

    /// <summary>Checks that the sparse index record for the current entry, if any, matches that entry.</summary>
    private void CheckPoint()
    {
        if (_index is null)
            return;
        int at = _index.FloorByIndex(Entry.Index);
        if (at < 0 || _index[at].Index != Entry.Index)
            return;
        IndexRecord point = _index[at];
        if (point.Position != Position || point.Offset != Entry.Offset || point.Term != Entry.Term
            || point.MaxTimestampBefore != _cursor!.EntryMaxTimestampBefore)
        {
            Add(true, Position, Entry.Index, "the sparse index does not match this entry");
        }
    }

    private void CheckManifest()
    {
        if (Entry.Kind == EntryKind.RemoteManifest
            && (ManifestHeader.Read(Entry.Payload.Span) is not { } manifest
                || manifest.Start > manifest.End || manifest.End > Entry.Offset))
        {
            Add(true, Position, Entry.Index, "the remote manifest has an unknown format or impossible offsets");
        }
    }

    private void Add(bool isError, long position, LogIndex index, string what) =>
        _problems.Add(new LogProblem(isError, Path.Combine(_replica.Path, File), position, index.Value, what));
}
