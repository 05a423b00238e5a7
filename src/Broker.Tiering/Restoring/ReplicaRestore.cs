using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Raft;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Server.Reconciliation;
using Broker.Storage;
using Broker.Tiering.Backups;
using Members = Broker.Raft.Configuration;

namespace Broker.Tiering.Restoring;

/// <summary>
/// Writes the replicas of a stopped broker from a backup point. All replicas of a partition get identical entries: the
/// backup's, then the new members in a new term, then an abort marker for each open transaction, then any lowered group
/// offsets.
/// </summary>
/// <param name="downloaded">Counts bytes.</param>
internal sealed class ReplicaRestore(
    RestorePlan plan, BackupArchive archive, DataDirectory directory, LogResources resources, Action<long> downloaded)
{
    private const int ReadAhead = 4;

    /// <summary>Durable on return. An interrupted replica continues, and a finished one is kept.</summary>
    public async Task RestoreAsync(TopicImage topic, PartitionId id, CancellationToken cancellation)
    {
        PartitionImage placed = topic.Partitions[id.Index];
        if (resources.Journal.Get(id) is { IsTakenIn: true } known && known.Term == placed.Term)
        {
            downloaded(plan.BytesOf(id));
            return;
        }

        PartitionBackup? backup = plan.Point.Partitions.GetValueOrDefault(id);
        if (resources.FileSystem.DirectoryExists(directory.PartitionPath(id)))
        {
            using PartitionLog found = Open(topic, id);
            if (backup is null || found.Damage is not null || found.LastIndex >= backup.Last)
                found.Delete();
        }

        LogBase? snapshot = backup is null ? null : (await archive.ReadSnapshotAsync(backup, cancellation)).Base;
        using (PartitionLog log =
            snapshot is null ? Open(topic, id) : await DownloadAsync(topic, backup!, snapshot, cancellation))
        {
            AppendMembers(log, placed);
            foreach (ProducerId producer in backup?.OpenProducers ?? [])
                AppendBatch(log, placed.Term, AbortOf(producer, placed.Term));
            foreach (byte[] batch in snapshot is null ? [] : OffsetLimits.BatchesFor(plan, topic, snapshot.Checkpoint))
                AppendBatch(log, placed.Term, batch);
            Write(log);
            log.Close();
        }

        using (PartitionLog log = Open(topic, id))
        {
            if (log.Damage is not null || log.LastTerm != placed.Term)
                throw new StorageException($"{directory.PartitionPath(id)} is corrupt. Check the disk.");
            log.AcceptLoss(placed.Term, isTakenIn: true);
        }

        resources.Journal.Flush();
    }

    private async Task<PartitionLog> DownloadAsync(
        TopicImage topic, PartitionBackup backup, LogBase snapshot, CancellationToken cancellation)
    {
        // A replica without a checkpoint replays a log that starts at entry 1, and placeholders would give it a wrong
        // state. Entry 1 is never a record, so the log starts after it, and such a replica needs a snapshot.
        bool skipsFirst = snapshot.Index == LogIndex.Zero && backup.Last > backup.First
            && backup.Chunks.Any(chunk => chunk.HasPlaceholders);
        LogIndex first = skipsFirst ? backup.First + 1 : backup.First;
        downloaded(backup.SnapshotObject?.Length ?? 0);
        PartitionLog log = Open(topic, backup.Id);
        try
        {
            // An earlier run has installed the snapshot, and written the entries up to here.
            LogIndex held = log.LastIndex;
            foreach (SegmentCopy copy in backup.Segments)
            {
                if (held == LogIndex.Zero)
                    await StageAsync(log, copy, cancellation);
                else
                    downloaded(copy.Segment.Length);
            }

            if (backup.First > backup.Last)
                BeginAt(backup.EndOffset);
            downloaded(backup.Chunks.Where(chunk => chunk.Last <= held).Sum(chunk => (long)chunk.Object.Length));
            await ReadAllAsync(
                backup.Chunks.Where(chunk => chunk.Last > held).Select(chunk => chunk.Object), AppendChunk,
                cancellation);
            return log.LastIndex == backup.Last && log.NextOffset == backup.EndOffset
                ? log
                : throw new BackupException($"The backup of {topic.Name}-{backup.Id.Index} is incomplete.");
        }
        catch
        {
            log.Dispose();
            throw;
        }

        // A snapshot takes effect when the log is opened.
        void BeginAt(Offset offset)
        {
            log.BeginAnewFrom(snapshot with { NextOffset = offset });
            log.Dispose();
            log = Open(topic, backup.Id);
        }

        void AppendChunk(byte[] frames)
        {
            SharedBuffer buffer = SharedBuffer.Rent(frames.Length);
            frames.CopyTo(buffer.Span);
            for (int at = 0; at < frames.Length;)
            {
                if (EntryFrame.TryRead(buffer, at, frames.Length - at, out LogEntry entry) != FrameStatus.Ok)
                    throw new BackupException($"The backup of {topic.Name} has an unsupported entry: upgrade.");
                at += entry.Length;
                if (skipsFirst && entry.Index == backup.First)
                    snapshot = snapshot with { Index = entry.Index, Term = entry.Term, LogStartIndex = first };
                if (entry.Index == first && log.LastIndex == LogIndex.Zero)
                    BeginAt(entry.Offset);
                if (entry.Index >= first && entry.Index > log.LastIndex)
                    log.Append(entry);
            }

            buffer.Release();
            Write(log);
        }
    }

    private async Task StageAsync(PartitionLog log, SegmentCopy copy, CancellationToken cancellation)
    {
        long position = 0;
        await ReadAllAsync(copy.Objects, bytes =>
        {
            if (!log.Stage(copy.Segment, position, bytes))
                throw new BackupException($"A compacted segment of {log.Group} is corrupt in the backup.");
            position += bytes.Length;
        }, cancellation);
    }

    private async Task ReadAllAsync(
        IEnumerable<BackupObject> objects, Action<byte[]> take, CancellationToken cancellation)
    {
        Queue<Task<byte[]>> reads = new();
        using IEnumerator<BackupObject> next = objects.GetEnumerator();
        while (true)
        {
            while (reads.Count < ReadAhead && next.MoveNext())
                reads.Enqueue(archive.ReadAsync(next.Current, cancellation));
            if (!reads.TryDequeue(out Task<byte[]>? read))
                return;

            byte[] bytes = await read;
            take(bytes);
            downloaded(bytes.Length);
        }
    }

    private static void AppendMembers(PartitionLog log, PartitionImage placed)
    {
        Members members = Members.Of(VoterSet.Of(placed.Replicas.AsSpan()));
        int size = ConfigurationCodec.SizeOf(members);
        SharedBuffer buffer = SharedBuffer.Rent(EntryFrame.HeaderSize + size);
        ConfigurationCodec.Encode(members, buffer.Span[EntryFrame.HeaderSize..]);
        log.Append(EntryFrame.Seal(buffer, 0, size, new EntryHeader
        {
            Index = log.LastIndex + 1,
            Term = placed.Term,
            Kind = EntryKind.Configuration,
            Offset = log.NextOffset,
            MaxTimestamp = -1,
            Mark = default,
        }));
        buffer.Release();
    }

    // The highest epoch fences the producer for good.
    private byte[] AbortOf(ProducerId producer, Term term) =>
        new TransactionMarker(IsCommit: false, CoordinatorEpoch: term.Value)
            .ToBatch(producer, short.MaxValue, plan.Record.Time.ToUnixTimeMilliseconds());

    private static void AppendBatch(PartitionLog log, Term term, byte[] batch)
    {
        SharedBuffer buffer = SharedBuffer.Rent(EntryFrame.HeaderSize + batch.Length);
        batch.CopyTo(buffer.Span[EntryFrame.HeaderSize..]);
        var point = new AppendPoint(log.LastIndex + 1, term, log.NextOffset, default, InSyncReplicas: 0);
        log.Append(ProduceProposal.Seal(buffer, 0, batch.Length, RecordBatchHeader.Read(batch), point));
        buffer.Release();
    }

    private static void Write(PartitionLog log)
    {
        while (log.HasPending)
        {
            if (log.WritePending() is { Status: not WriteStatus.Ok } failed)
                throw failed.Error ?? new StorageException($"Cannot write the log of {log.Group}: {failed.Status}");
        }
    }

    private PartitionLog Open(TopicImage topic, PartitionId id) => PartitionLog.Open(
        resources, directory.MakePartition(id), id, directory.Incarnation, ReplicaPort.OptionsOf(topic.Settings));
}
