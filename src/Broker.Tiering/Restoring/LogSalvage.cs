using System.Collections.Immutable;
using Broker.Model;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Recovery;
using Broker.Storage;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Restoring;

// The log keeps its offsets and its last index, so the checkpoint and all group offsets stay valid. A gap becomes
// empty batches, the abort markers that the checkpoint lists there, and no-ops. These never outnumber the lost entries.
// A compacted segment cannot have a gap, so its batches become ordinary entries just before the first chunk.

/// <summary>Writes the remaining records of a partition whose backup has lost objects. Deterministic.</summary>
/// <param name="time">That of the backup point.</param>
internal sealed class LogSalvage(BackupArchive archive, PartitionBackup backup, DateTimeOffset time)
{
    private const int NoOpsPerWrite = 1 << 12;

    /// <summary>Downloads the whole backup, and returns what it lacks.</summary>
    public async Task<ImmutableArray<RestoreLoss>> SurveyAsync(CancellationToken cancellation)
    {
        PartitionSnapshot? snapshot = await UnlessLostAsync(archive.ReadSnapshotAsync(backup, cancellation));
        LogSurvey survey =
            await SurveyAsync(snapshot, stored => UnlessLostAsync(archive.ReadAsync(stored, cancellation)));
        return snapshot is null
            ? [new(backup.Id, LossKind.State, default, default, [backup.SnapshotObject!.Value.Name]), .. survey.Losses]
            : [.. survey.Losses];
    }

    /// <summary>Replaces the log. Returns the partition's checkpoint, unless that is lost.</summary>
    /// <param name="losses">Their objects are left out, even if they are intact by now.</param>
    public async Task<LogCheckpoint?> WriteAsync(
        RestoredLog target, ImmutableArray<RestoreLoss> losses, CancellationToken cancellation)
    {
        HashSet<string> lost = [.. losses.SelectMany(loss => loss.Keys)];
        PartitionSnapshot? snapshot = losses.Any(loss => loss.Kind == LossKind.State)
            ? null
            : await archive.ReadSnapshotAsync(backup, cancellation);
        LogSurvey? survey =
            losses.Any(loss => loss.Kind == LossKind.Records) ? await SurveyAsync(snapshot, ReadAsync) : null;
        Queue<AbortedTransaction> aborted = new(StoredState.Of(backup, snapshot).Aborted);
        (LogIndex first, bool isInstalled, bool hasSkipped) = (FirstIndex(), false, false);
        long? timestamp = null;
        LogIndex compacted = LogIndex.Zero;
        target.Delete();
        foreach (LogPiece piece in LogPiece.Of(backup))
        {
            if (await ReadAsync(piece.Object) is not { } bytes)
            {
                hasSkipped = true;
                continue;
            }

            compacted = piece.CompactedUpToIn(bytes) ?? compacted;
            foreach (LogEntry entry in piece.EntriesIn(bytes))
            {
                if (piece.IsCompacted ? entry.Kind != EntryKind.Data : entry.Index < first)
                    continue;
                timestamp = entry.MaxTimestamp > 0 ? entry.MaxTimestamp : timestamp;
                FillUpTo(piece.IsCompacted ? LogIndex.Zero : entry.Index, entry.Offset, entry.Term);
                bool? isCommitted = survey?.IsCommitted(entry);
                if (isCommitted == false)
                    target.Log.AppendGap(entry.Term, entry.NextOffset, entry.MaxTimestamp);
                else if (isCommitted == true || (piece.IsCompacted && entry.Index <= compacted))
                    target.Log.AppendBatch(entry.Term, RestoredBatches.Committed(entry.Payload.Span));
                else if (piece.IsCompacted)
                    target.Log.AppendBatch(entry.Term, entry.Payload.Span);
                else
                    target.Log.AppendCopy(entry, snapshot?.Base.Checkpoint.Index ?? backup.Last);
            }

            target.Log.WriteAll();
        }

        FillUpTo(backup.Last + 1, backup.EndOffset, backup.LastTerm);
        return snapshot?.Base.Checkpoint;

        async Task<byte[]?> ReadAsync(BackupObject stored) =>
            lost.Contains(stored.Name) ? null : await archive.ReadAsync(stored, cancellation);

        void FillUpTo(LogIndex index, Offset offset, Term term)
        {
            if (!isInstalled)
            {
                bool startsEarlier = snapshot is not null && (hasSkipped || !backup.Segments.IsEmpty);
                target.Install(
                    BaseOf(snapshot, first, startsEarlier ? Offset.Min(StartOf(snapshot!), offset) : offset));
                isInstalled = true;
            }

            // Without its marker, a read_committed consumer would skip all later records of the producer.
            (PartitionLog log, long at) = (target.Log, timestamp ?? time.ToUnixTimeMilliseconds());
            while (aborted.TryPeek(out AbortedTransaction transaction) && transaction.Last < offset)
            {
                if (aborted.Dequeue().Last < log.NextOffset)
                    continue;
                log.AppendGap(term, transaction.Last, at);
                log.AppendAbort(term, transaction.Producer, at);
            }

            log.AppendGap(term, offset, at);
            while (log.LastIndex + 1 < index)
            {
                log.AppendControl(term, EntryKind.NoOp, []);
                if (log.LastIndex.Value % NoOpsPerWrite == 0)
                    log.WriteAll();
            }
        }
    }

    private static async Task<T?> UnlessLostAsync<T>(Task<T> read)
        where T : class
    {
        try
        {
            return await read;
        }
        catch (BackupException failure) when (failure.IsLoss)
        {
            return null;
        }
    }

    private async Task<LogSurvey> SurveyAsync(PartitionSnapshot? snapshot, Func<BackupObject, Task<byte[]?>> read)
    {
        var survey = new LogSurvey(
            backup, snapshot, StoredState.Of(backup, snapshot), snapshot is null ? Offset.Zero : StartOf(snapshot));
        foreach (LogPiece piece in LogPiece.Of(backup))
            survey.Add(piece, await read(piece.Object));
        survey.Finish();
        return survey;
    }

    private Offset StartOf(PartitionSnapshot snapshot) =>
        !backup.Segments.IsEmpty ? snapshot.Base.LogStartOffset
        : Offset.Max(
            snapshot.Base.LogStartOffset, backup.OmitsTiered ? snapshot.Manifest!.End : snapshot.Base.NextOffset);

    // After entry 1, which is never a record, so that no replica replays this log in place of the checkpoint.
    private LogIndex FirstIndex()
    {
        long mostFrames = backup.Segments.Sum(copy => copy.Segment.Length) / EntryFrame.HeaderSize;
        return new LogIndex(Math.Max(2, backup.First.Value - mostFrames));
    }

    // A checkpoint beyond the end of the log is given up when the log is finished.
    private LogBase BaseOf(PartitionSnapshot? snapshot, LogIndex first, Offset offset) => new(
        first - 1,
        first > backup.Last ? backup.LastTerm
            : snapshot is not null && first == backup.First ? snapshot.Base.Term
            : new Term(1),
        offset,
        first,
        snapshot?.Base.LogStartOffset ?? Offset.Zero,
        snapshot?.Base.Checkpoint ?? new LogCheckpoint(backup.Last + int.MaxValue, backup.LastTerm, new byte[8]));
}
