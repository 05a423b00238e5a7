using Broker.Model;

namespace Broker.Storage;

// The steps of installing a snapshot, each durable before the next. A crash before the first step completes leaves the
// old log. After a later crash, the next opening repeats the steps.
//   1. Write the snapshot file and rename it into place. From here on, the old log is abandoned.
//   2. Reset the marks in the vote journal to the snapshot, or the missing entries would look like corruption.
//   3. Delete the old segments, last first, except those of the snapshot that are already in place.
//   4. Replace the checkpoint.
//   5. Rename the snapshot's compacted segments into place.
//   6. Create an empty segment that starts after the snapshot.
//   7. Delete the snapshot file, which leaves an ordinary log.

/// <summary>A snapshot stored in a log's directory. The next opening replaces the log with it.</summary>
internal sealed class SnapshotFile(LogResources resources, LogFiles files, StagedSegments staged)
{
    public const string Name = "base";

    private readonly IFileSystem _fileSystem = resources.FileSystem;

    private LogBase? _prepared;

    private string FilePath => Path.Combine(files.Directory, Name);

    /// <summary>Takes the disk space that <see cref="Write"/> needs. It has no effect on the log.</summary>
    public void Prepare(LogBase begin)
    {
        _prepared = null;
        DurableFile.WriteDraft(_fileSystem, FilePath, begin.ToBytes());
        _prepared = begin;
    }

    /// <summary>
    /// Durable on return. The replica must stop counting towards a majority before this call, because entries that it
    /// appends later are discarded with the log.
    /// </summary>
    public void Write(LogBase begin)
    {
        if (!ReferenceEquals(_prepared, begin))
            Prepare(begin);
        _prepared = null;
        _fileSystem.Rename(FilePath + DurableFile.DraftSuffix, FilePath);
        files.FlushDirectory();
    }

    /// <summary>Installs the stored snapshot. Call before the log is recovered.</summary>
    /// <returns>False if the file was incomplete, which changes nothing.</returns>
    public bool CarryOut(PartitionId group, Incarnation incarnation, CheckpointFile checkpoint)
    {
        LogBase? begin = Read();
        if (begin is not null)
        {
            VoteJournal journal = resources.Journal;
            journal.RecordBase(group, begin.Index);
            journal.RecordLogStart(group, begin.LogStartIndex, begin.LogStartOffset);
            journal.Flush();
            IEnumerable<BaseSegment> inPlace = begin.Segments.Where(segment => !staged.Has(segment));
            DeleteSegments(inPlace.Select(segment => segment.Name).ToHashSet(StringComparer.Ordinal));
            checkpoint.Write(begin.Checkpoint.Index, begin.Checkpoint.Term, begin.Checkpoint.State.Span);
            staged.PutInPlace(begin.Segments, incarnation);
            BeginBehind(begin);
            resources.Logger.Rebased(group, begin.Index, begin.LogStartOffset);
        }

        resources.OpenFiles.Forget(FilePath);
        _fileSystem.DeleteFile(FilePath);
        files.FlushDirectory();
        return begin is not null;
    }

    private LogBase? Read()
    {
        using IFile file = _fileSystem.Open(FilePath, FileMode.Open);
        byte[] bytes = new byte[file.Length];
        return file.Read(bytes, 0) == bytes.Length && LogBase.TryRead(bytes, out LogBase? found) ? found : null;
    }

    /// <param name="inPlace">The snapshot's segments that an interrupted installation has already renamed.</param>
    private void DeleteSegments(IReadOnlySet<string> inPlace)
    {
        // Delete backwards, so that a crash leaves a shorter log and never one with a gap.
        foreach (string name in _fileSystem.ListFiles(files.Directory).Reverse())
        {
            bool isSegment = name.EndsWith(Segment.LogSuffix, StringComparison.Ordinal)
                || name.EndsWith(Segment.IndexSuffix, StringComparison.Ordinal);
            if (!isSegment || inPlace.Contains(name))
                continue;

            string path = Path.Combine(files.Directory, name);
            resources.OpenFiles.Forget(path);
            _fileSystem.DeleteFile(path);
        }

        files.FlushDirectory();
    }

    private void BeginBehind(LogBase begin)
    {
        (_, FileLease lease) = files.Create(files.HeaderOf(begin));
        using (lease)
            lease.File.FlushWithMetadata();
        files.FlushDirectory();
    }
}
