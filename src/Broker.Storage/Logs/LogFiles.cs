using Broker.Model;

namespace Broker.Storage;

/// <summary>The file operations of one log. It keeps none of the log's in-memory state.</summary>
internal sealed class LogFiles
{
    private readonly IFileSystem _fileSystem;
    private readonly OpenFiles _open;
    private readonly TimeProvider _time;
    private readonly PartitionId _group;
    private readonly Incarnation _incarnation;
    private readonly Lock _loading = new();

    public LogFiles(LogResources resources, string directory, PartitionId group, Incarnation incarnation)
    {
        _fileSystem = resources.FileSystem;
        _open = resources.OpenFiles;
        _time = resources.Time;
        _group = group;
        _incarnation = incarnation;
        Directory = directory;
    }

    public string Directory { get; }

    /// <summary>Held to overwrite a live segment's header, and to compare it with the one in memory.</summary>
    public Lock HeaderGate { get; } = new();

    public FileLease Lease(string path, FileMode mode = FileMode.Open) => _open.Lease(path, mode);

    /// <summary>
    /// Opens a private handle for a short read, which the caller closes. Null if the file is missing.
    /// </summary>
    public IFile? OpenApart(string path) =>
        _fileSystem.FileExists(path) ? _fileSystem.Open(path, FileMode.Open) : null;

    /// <summary>Creates an empty file with a private handle, which the caller closes.</summary>
    public IFile CreateApart(string path)
    {
        IFile file = _fileSystem.Open(path, FileMode.OpenOrCreate);
        file.SetLength(0);
        return file;
    }

    /// <summary>Renames a flushed, compacted segment to its final name. Durable on return.</summary>
    public void Finish(CompactedSegment ready)
    {
        _fileSystem.Rename(ready.UnfinishedPath, ready.Segment.Path);
        FlushDirectory();
    }

    /// <summary>Deletes an unfinished compacted file. If that fails, the next recovery deletes it.</summary>
    public void TryDeleteUnfinished(CompactedSegment unwanted)
    {
        try
        {
            if (_fileSystem.FileExists(unwanted.UnfinishedPath))
                _fileSystem.DeleteFile(unwanted.UnfinishedPath);
        }
        catch (StorageException error) when (error is not FlushFailedException)
        {
        }
    }

    /// <summary>Truncates a file to the segment's length, durably.</summary>
    public static void CutTo(IFile file, Segment segment)
    {
        if (segment.Header.Cleaned is not null)
            file.Write(segment.Header.ToBytes(), 0);
        file.SetLength(segment.Length);
        file.FlushWithMetadata();
    }

    public void FlushDirectory() => _fileSystem.FlushDirectory(Directory);

    public bool IsOlder(Segment segment, TimeSpan age) => Now - segment.Header.CreatedAt > age.TotalMilliseconds;

    public long Now => _time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>The header of the segment that follows the last one. Under the log's gate.</summary>
    public SegmentHeader HeaderBehind(Segment? last, LogState state) => new()
    {
        Group = _group,
        Incarnation = _incarnation,
        FirstIndex = last is null ? state.FirstIndex : last.LastIndex + 1,
        FirstOffset = last?.NextOffset ?? state.FirstOffset,
        PreviousTerm = last is null ? state.Epochs.Before : state.TermOf(last.LastIndex)!.Value,
        PreviousFirstIndex = last?.FirstIndex ?? LogIndex.Zero,
        PreviousLength = last?.Length ?? 0,
        PreviousMaxTimestamp = last?.MaxTimestamp ?? -1,
        LogStartIndex = state.LogStartIndex,
        LogStartOffset = state.LogStartOffset,
        CreatedAt = Now,
        Epochs = last is null
            ? []
            : [.. state.Epochs.All.Where(epoch => epoch.FirstIndex <= last.LastIndex)],
    };

    /// <summary>The header of the first segment after an installed snapshot.</summary>
    public SegmentHeader HeaderOf(LogBase begin) => new()
    {
        Group = _group,
        Incarnation = _incarnation,
        FirstIndex = begin.Index + 1,
        FirstOffset = begin.NextOffset,
        PreviousTerm = begin.Term,
        PreviousFirstIndex = begin.Segments.IsEmpty ? LogIndex.Zero : begin.Segments[^1].FirstIndex,
        PreviousLength = begin.Segments.IsEmpty ? 0 : begin.Segments[^1].Length,
        LogStartIndex = begin.LogStartIndex,
        LogStartOffset = begin.LogStartOffset,
        CreatedAt = Now,
        Epochs = begin.Epochs,
    };

    /// <summary>
    /// Creates a segment with nothing but its header. It is durable after a flush of the file and the directory.
    /// </summary>
    public (Segment Segment, FileLease Lease) Create(SegmentHeader header)
    {
        var segment = new Segment(Directory, header) { Index = new SegmentIndex() };

        // A reader may have reopened an earlier file of this name just before it was deleted.
        Forget([segment]);
        if (_fileSystem.FileExists(segment.IndexPath))
            _fileSystem.DeleteFile(segment.IndexPath);

        FileLease lease = _open.Lease(segment.Path, FileMode.OpenOrCreate);
        try
        {
            lease.File.SetLength(0);
            lease.File.Write(header.ToBytes(), 0);
            return (segment, lease);
        }
        catch
        {
            // Delete the partial file, or recovery would treat it as a corrupt segment.
            lease.Dispose();
            _open.Forget(segment.Path);
            _fileSystem.DeleteFile(segment.Path);
            throw;
        }
    }

    /// <summary>
    /// Deletes segments from last to first, each durably. A segment that reappeared after a gap would look like
    /// corruption.
    /// </summary>
    public void Delete(IReadOnlyList<Segment> segments)
    {
        for (int i = segments.Count - 1; i >= 0; i--)
        {
            DeleteOne(segments[i]);
            FlushDirectory();
        }
    }

    /// <summary>Deletes segments from the front of the log, the first one first.</summary>
    public void DeleteFromFront(IReadOnlyList<Segment> segments)
    {
        foreach (Segment segment in segments)
            DeleteOne(segment);
        FlushDirectory();
    }

    /// <summary>Drops the segments' cached handles, so that another log can replace the directory.</summary>
    public void Forget(IReadOnlyList<Segment> segments)
    {
        foreach (Segment segment in segments)
        {
            _open.Forget(segment.Path);
            _open.Forget(segment.IndexPath);
        }
    }

    public void DeleteDirectory(IReadOnlyList<Segment> segments)
    {
        Forget(segments);
        DirectoryContents.Delete(_fileSystem, Directory);
        _fileSystem.FlushDirectory(Path.GetDirectoryName(Directory)!);
    }

    /// <summary>Locates an entry of the segment, by scanning from the nearest index record.</summary>
    public IndexRecord Find(IFile file, Segment segment, SegmentIndex index, LogIndex entry)
    {
        int floor = index.FloorByIndex(entry);
        IndexRecord start = floor >= 0 ? index[floor] : segment.Beginning;
        using var cursor = new FrameCursor(file, start, segment.Length, FrameCursor.ShortPiece);
        while (cursor.NextIndex < entry)
        {
            if (!cursor.TryStep())
            {
                throw new LogDamagedException(
                    new LogDamage(cursor.NextIndex, segment.Path, cursor.Position, cursor.Problem));
            }
        }

        return cursor.Here;
    }

    /// <summary>Loads the index of a closed segment, and rebuilds any missing part from the segment.</summary>
    public SegmentIndex LoadIndex(Segment segment)
    {
        lock (_loading)
        {
            if (segment.Index is { } loaded)
                return loaded;
            SegmentIndex index = ReadIndex(segment, segment.Length);
            int known = index.Count;
            using (FileLease lease = _open.Lease(segment.Path))
                SegmentIndexFile.Complete(index, lease.File, segment);
            if (index.Count > known)
                TryRewriteIndex(segment, index);

            segment.Index = index;
            return index;
        }
    }

    /// <summary>For readers. Returns null if retention or compaction has removed the segment meanwhile.</summary>
    public SegmentIndex? TryLoadIndex(Segment segment, LogState state)
    {
        try
        {
            return segment.Index ?? LoadIndex(segment);
        }
        catch (StorageException error) when (error is not FlushFailedException)
        {
            lock (state.Gate)
            {
                if (state.Segments.Contains(segment))
                    throw;
            }

            return null;
        }
    }

    public SegmentIndex ReadIndex(Segment segment, long length)
    {
        if (!_fileSystem.FileExists(segment.IndexPath))
            return new SegmentIndex();
        using FileLease lease = _open.Lease(segment.IndexPath);
        return SegmentIndexFile.Read(lease.File, segment, length);
    }

    public void AppendIndex(Segment segment, int from, int count)
    {
        using FileLease lease = _open.Lease(segment.IndexPath, FileMode.OpenOrCreate);
        SegmentIndexFile.Append(lease.File, segment, segment.Index!, from, count);
    }

    /// <summary>Appends to the index file on a best-effort basis, as in a clean shutdown on a full disk.</summary>
    public void TryAppendIndex(Segment segment, int from, int count)
    {
        try
        {
            if (count > from)
                AppendIndex(segment, from, count);
        }
        catch (StorageException error) when (error is not FlushFailedException)
        {
        }
    }

    /// <summary>Replaces the index file's content with the in-memory index.</summary>
    public void RewriteIndex(Segment segment, SegmentIndex index, bool flush)
    {
        using FileLease lease = _open.Lease(segment.IndexPath, FileMode.OpenOrCreate);

        // ext4 writes a truncated file back as soon as it is closed, even one that was empty.
        if (lease.File.Length > 0)
            lease.File.SetLength(0);
        SegmentIndexFile.Append(lease.File, segment, index, 0, index.Count);
        if (flush)
            lease.File.FlushWithMetadata();
    }

    /// <summary>Rewrites the index file on a best-effort basis. After a failure, the next load rebuilds it.</summary>
    public void TryRewriteIndex(Segment segment, SegmentIndex index)
    {
        try
        {
            RewriteIndex(segment, index, flush: false);
        }
        catch (StorageException error) when (error is not FlushFailedException)
        {
        }
    }

    public void FlushIndex(Segment segment)
    {
        using FileLease lease = _open.Lease(segment.IndexPath, FileMode.OpenOrCreate);
        lease.File.Flush();
    }

    /// <summary>Deletes a segment, finished or not, and its index. Durable after a flush of the directory.</summary>
    public void DeleteByName(string name)
    {
        string path = Path.Combine(Directory, name);
        string index = Path.ChangeExtension(path, Segment.IndexSuffix);
        ForgetByName(name);
        _fileSystem.DeleteFile(path);
        if (_fileSystem.FileExists(index))
            _fileSystem.DeleteFile(index);
    }

    /// <summary>Drops the cached handles of a segment and its index.</summary>
    public void ForgetByName(string name)
    {
        string path = Path.Combine(Directory, name);
        _open.Forget(path);
        _open.Forget(Path.ChangeExtension(path, Segment.IndexSuffix));
    }

    private void DeleteOne(Segment segment) => DeleteByName(Path.GetFileName(segment.Path));
}
