using Broker.Model;
using Broker.Storage;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Restoring;

/// <summary>Writes the intact backup of a partition into a log, and continues an interrupted download.</summary>
/// <param name="downloaded">Counts bytes.</param>
internal sealed class LogDownload(
    BackupArchive archive, PartitionBackup backup, RestoredLog target, Action<long> downloaded)
{
    private const int ReadAhead = 4;

    /// <summary>Returns the partition's checkpoint, or null if an object is missing or corrupt.</summary>
    public async Task<LogCheckpoint?> TryRunAsync(CancellationToken cancellation)
    {
        try
        {
            LogBase snapshot = (await archive.ReadSnapshotAsync(backup, cancellation)).Base;
            downloaded(backup.SnapshotObject?.Length ?? 0);
            await DownloadAsync(snapshot, cancellation);
            return snapshot.Checkpoint;
        }
        catch (BackupException failure) when (failure.IsLoss)
        {
            return null;
        }
    }

    private async Task DownloadAsync(LogBase snapshot, CancellationToken cancellation)
    {
        // A replica without a checkpoint replays a log that starts at entry 1, and placeholders would give it a wrong
        // state. Entry 1 is never a record, so the log starts after it, and such a replica needs a snapshot.
        bool skipsFirst = snapshot.Index == LogIndex.Zero && backup.Last > backup.First
            && backup.Chunks.Any(chunk => chunk.HasPlaceholders);
        LogIndex first = skipsFirst ? backup.First + 1 : backup.First;
        if (target.Log.Damage is not null || target.Log.LastIndex >= backup.Last)
            target.Delete();

        // An earlier run has installed the snapshot, and written the entries up to here.
        LogIndex held = target.Log.LastIndex;
        if (held == LogIndex.Zero)
            await StageSegmentsAsync(cancellation);
        else
            downloaded(backup.Segments.Sum(copy => copy.Segment.Length));

        if (backup.First > backup.Last)
            target.Install(snapshot with { NextOffset = backup.EndOffset });
        downloaded(backup.Chunks.Where(chunk => chunk.Last <= held).Sum(chunk => (long)chunk.Object.Length));
        await ReadAllAsync(
            backup.Chunks.Where(chunk => chunk.Last > held).Select(chunk => chunk.Object), AppendChunk, cancellation);
        if (target.Log.LastIndex != backup.Last || target.Log.NextOffset != backup.EndOffset)
            throw new BackupException($"The backup of {backup.Id} is incomplete.");

        void AppendChunk(BackupObject _, byte[] frames)
        {
            foreach (LogEntry entry in LogEntries.In(frames))
            {
                if (skipsFirst && entry.Index == backup.First)
                    snapshot = snapshot with { Index = entry.Index, Term = entry.Term, LogStartIndex = first };
                if (entry.Index == first && held == LogIndex.Zero)
                    target.Install(snapshot with { NextOffset = entry.Offset });
                if (entry.Index >= first && entry.Index > held)
                    target.Log.AppendCopy(entry, snapshot.Checkpoint.Index);
            }

            target.Log.WriteAll();
        }
    }

    private async Task StageSegmentsAsync(CancellationToken cancellation)
    {
        var isHere = backup.Segments.SelectMany(copy => copy.Objects).ToLookup(each => target.Parts.Find(each) != null);
        downloaded(isHere[true].Sum(each => (long)each.Length));
        await ReadAllAsync(isHere[false], target.Parts.Add, cancellation);
        foreach (SegmentCopy copy in backup.Segments)
        {
            long position = 0;
            foreach (BackupObject stored in copy.Objects)
            {
                if (!target.Log.Stage(copy.Segment, position, target.Parts.Take(stored)))
                    throw new BackupException($"A compacted segment of {backup.Id} is corrupt in the backup.");
                position += stored.Length;
            }
        }
    }

    private async Task ReadAllAsync(
        IEnumerable<BackupObject> objects, Action<BackupObject, byte[]> take, CancellationToken cancellation)
    {
        Queue<(BackupObject Object, Task<byte[]> Bytes)> reads = new();
        using IEnumerator<BackupObject> next = objects.GetEnumerator();
        while (true)
        {
            while (reads.Count < ReadAhead && next.MoveNext())
                reads.Enqueue((next.Current, archive.ReadAsync(next.Current, cancellation)));
            if (!reads.TryDequeue(out var read))
                return;

            byte[] bytes = await read.Bytes;
            take(read.Object, bytes);
            downloaded(bytes.Length);
        }
    }
}
