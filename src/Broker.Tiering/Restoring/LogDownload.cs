using Broker.Model;
using Broker.Server.Recovery;
using Broker.Storage;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Restoring;

/// <summary>
/// Writes the intact backup of a partition into a log. It downloads only what follows the entries that an interrupted
/// run, or an earlier backup point of the same cluster, has left there.
/// </summary>
/// <param name="downloaded">Counts bytes.</param>
internal sealed class LogDownload(
    BackupArchive archive, PartitionBackup backup, RestoredLog target, Action<long> downloaded)
{
    private const int ReadAhead = 4;

    /// <summary>A staged log is downloaded again once it exceeds twice its backup by this much.</summary>
    private const int SlackBytes = 1 << 20;

    /// <summary>
    /// Stops at the checkpoint, and need not store it. A restore changes the entries after it, so hosts that had staged
    /// them from different points would differ.
    /// </summary>
    public bool IsStaging { get; init; }

    /// <summary>The log may have been staged for a later point, with queue state that must be left out.</summary>
    public bool IsPromotion { get; init; }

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
        LogIndex last = IsStaging ? snapshot.Checkpoint.Index : backup.Last;
        if (!await CanContinueAsync(snapshot, IsPromotion ? snapshot.Checkpoint.Index : last, cancellation))
            target.Delete();

        // An earlier run has installed the snapshot, and written the entries up to here.
        LogIndex held = target.Log.LastIndex;
        if (held == LogIndex.Zero)
            await StageSegmentsAsync(cancellation);
        else
            downloaded(backup.Segments.Sum(copy => copy.Segment.Length));

        if (backup.First > backup.Last && held == LogIndex.Zero)
            target.Install(snapshot with { NextOffset = backup.EndOffset });
        downloaded(backup.Chunks.Where(chunk => chunk.Last <= held).Sum(chunk => (long)chunk.Object.Length));
        await ReadAllAsync(
            backup.Chunks.Where(chunk => chunk.Last > held).Select(chunk => chunk.Object), AppendChunk, cancellation);
        if (target.Log.LastIndex < last || (last == backup.Last && target.Log.NextOffset != backup.EndOffset))
            throw new BackupException($"The backup of {backup.Id} is incomplete.");
        if (held != LogIndex.Zero && IsStaging)
            target.Trim(snapshot);
        else if (held != LogIndex.Zero)
            target.Advance(snapshot);

        void AppendChunk(BackupObject _, byte[] frames)
        {
            foreach (LogEntry entry in LogEntries.In(frames))
            {
                if (skipsFirst && entry.Index == backup.First)
                    snapshot = snapshot with { Index = entry.Index, Term = entry.Term, LogStartIndex = first };
                if (entry.Index == first && held == LogIndex.Zero)
                    target.Install(snapshot with { NextOffset = entry.Offset });
                if (entry.Index >= first && entry.Index > held && entry.Index <= last)
                    target.Log.AppendCopy(entry, snapshot.Checkpoint.Index);
            }

            target.Log.WriteAll();
        }
    }

    /// <summary>Whether the log is empty, or a prefix of the backup that may start earlier.</summary>
    private async Task<bool> CanContinueAsync(LogBase snapshot, LogIndex last, CancellationToken cancellation)
    {
        PartitionLog log = target.Log;
        (LogIndex held, Term term) = (log.LastIndex, log.LastTerm);
        if (log.Damage is not null || held == LogIndex.Zero)
            return log.Damage is null;
        if (held < snapshot.Index || held > last || log.LogStartIndex > snapshot.LogStartIndex
            || backup.Chunks.Any(each => each.HasPlaceholders))
        {
            return false;
        }

        // A staged log is not compacted, and drops only whole segments.
        if (IsStaging && log.SizeInBytes > (2 * backup.Bytes) + SlackBytes)
            return false;
        if (held == snapshot.Index)
            return term == snapshot.Term;

        // By Raft's log matching, one equal entry, or a later one of the same term, proves all before it.
        LogChunk? chunk = backup.Chunks.FirstOrDefault(each => each.Last >= held);
        return chunk is not null && (chunk.LastTerm == term || (chunk.Last > held
            && LogEntries.In(await archive.ReadAsync(chunk.Object, cancellation))
                .Count(entry => entry.Index == held && entry.Term == term) == 1));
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
