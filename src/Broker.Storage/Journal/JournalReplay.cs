using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// Copies the journal into the segments at startup, before any log opens, so that log recovery needs no knowledge of
/// it. It can be repeated after a crash, because the caller discards the journal only afterwards.
/// </summary>
internal sealed class JournalReplay(LogResources resources, IJournalDirectory directory)
{
    private readonly IFileSystem _files = resources.FileSystem;
    private readonly VoteJournal _votes = resources.Journal;
    private long _bytes;

    public void Run(JournalContents contents)
    {
        if (contents.Problems.Count > 0)
            DistrustAllLogs();
        if (contents.Tails.Count == 0)
            return;

        int openAtOnce = Math.Clamp(resources.OpenFiles.Limit, 1, OpenFiles.DefaultCapacity);
        foreach (KeyValuePair<PartitionId, JournaledTail>[] tails in contents.Tails.Chunk(openAtOnce))
            Restore(tails);

        // Recovery then notices a segment that could not be restored. A lost progress record must stay lost where it
        // would count as exact: later entries may have bypassed the journal.
        foreach ((PartitionId group, JournaledTail tail) in contents.Tails)
        {
            if (_votes.Progress.Find(group) is { } known ? known < tail.LastIndex : _votes.Get(group).LostPower)
                _votes.Progress.RecordLog(group, tail.LastIndex);
        }

        _votes.Renew();
        resources.Logger.JournalReplayed(_bytes, contents.Tails.Count);
    }

    // The lost blocks may have held acknowledged entries of any partition.
    private void DistrustAllLogs()
    {
        foreach (PartitionId group in _votes.Groups().Where(group => _votes.Get(group).Term > Term.Zero))
            _votes.RecordUncertainTail(group, true);
        _votes.Flush();

        // After a process crash, the page cache still has those entries.
        _files.FlushFileSystem(directory.Root);
    }

    private void Restore(KeyValuePair<PartitionId, JournaledTail>[] tails)
    {
        var planner = new FlushPlanner(_files, directory.Root);
        List<IFile> open = [];
        try
        {
            foreach ((PartitionId group, JournaledTail tail) in tails)
            {
                // Retention or compaction may have removed it.
                string path = Path.Combine(directory.PartitionPath(group), tail.SegmentName);
                if (!_files.FileExists(path))
                    continue;

                IFile segment = _files.Open(path, FileMode.Open);
                open.Add(segment);
                planner.Add(segment);

                // Also where the bytes seem to be there: after a failed flush, they are only in the page cache.
                foreach ((long position, ReadOnlyMemory<byte> bytes) in tail.AppendsFor(segment))
                    Write(segment, bytes.Span, position);
            }

            planner.Flush();
        }
        catch (StorageFullException full)
        {
            throw new StorageFullException(Explain(full, "Free disk space"), full);
        }
        catch (StorageException error) when (error is not FlushFailedException)
        {
            throw new StorageException(
                Explain(error, "Make the file accessible, or move it away if other replicas have its records,"), error);
        }
        finally
        {
            open.ForEach(segment => segment.Dispose());
        }
    }

    private static string Explain(StorageException error, string remedy) =>
        $"Cannot restore acknowledged records from the shared journal: {error.Message}. {remedy} and start the broker "
        + "again. Do not delete the journal.";

    private void Write(IFile segment, ReadOnlySpan<byte> bytes, long position)
    {
        try
        {
            segment.Write(bytes, position);
        }
        catch (StorageFullException)
        {
            resources.Reserve.EnsureSlice();
            segment.Write(bytes, position);
        }

        _bytes += bytes.Length;
    }
}
