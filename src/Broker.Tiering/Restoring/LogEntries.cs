using System.Runtime.ExceptionServices;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Storage;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Restoring;

/// <summary>Parses the entries of a backup, and appends the ones that a restore makes up.</summary>
internal static class LogEntries
{
    /// <summary>The entries refer to a pooled buffer, which lasts until the enumeration ends.</summary>
    public static IEnumerable<LogEntry> In(ReadOnlyMemory<byte> frames)
    {
        SharedBuffer buffer = SharedBuffer.Rent(frames.Length);
        frames.CopyTo(buffer.Memory);
        for (int at = 0; at < frames.Length;)
        {
            if (EntryFrame.TryRead(buffer, at, frames.Length - at, out LogEntry entry) != FrameStatus.Ok)
                throw new BackupException("The backup has an unsupported entry: upgrade.");
            at += entry.Length;
            yield return entry;
        }

        buffer.Release();
    }

    /// <summary>After the checkpoint of a queue, only the records count; see <see cref="PartitionCut"/>.</summary>
    public static void AppendCopy(this PartitionLog log, in LogEntry entry, LogIndex checkpoint)
    {
        if (entry.Index <= checkpoint || entry.Kind == EntryKind.Data)
            log.Append(entry);
        else
            log.AppendControl(entry.Term, EntryKind.NoOp, []);
    }

    public static void AppendControl(this PartitionLog log, Term term, EntryKind kind, ReadOnlySpan<byte> payload)
    {
        LogEntry entry = new AppendPoint(log.LastIndex + 1, term, log.NextOffset, Mark: default).Seal(kind, payload);
        log.Append(entry);
        entry.Buffer.Release();
    }

    public static void AppendBatch(this PartitionLog log, Term term, ReadOnlySpan<byte> batch)
    {
        SharedBuffer buffer = Frame(batch);
        var point = new AppendPoint(log.LastIndex + 1, term, log.NextOffset, Mark: default);
        log.Append(ProduceProposal.Seal(buffer, 0, batch.Length, RecordBatchHeader.Read(batch), point));
        buffer.Release();
    }

    /// <summary>The highest epoch fences the producer for good.</summary>
    public static void AppendAbort(this PartitionLog log, Term term, ProducerId producer, long timestamp) =>
        log.AppendBatch(
            term,
            new TransactionMarker(IsCommit: false, CoordinatorEpoch: term.Value)
                .ToBatch(producer, short.MaxValue, timestamp));

    /// <summary>Skips to an offset with empty batches.</summary>
    public static void AppendGap(this PartitionLog log, Term term, Offset next, long timestamp)
    {
        while (log.NextOffset < next)
            log.AppendBatch(term, EmptyBatch.Create(next - log.NextOffset, timestamp));
    }

    public static void WriteAll(this PartitionLog log)
    {
        while (log.HasPending)
        {
            if (log.WritePending() is { Status: not WriteStatus.Ok } failed)
            {
                ExceptionDispatchInfo.Throw(
                    failed.Error ?? new StorageException($"Cannot write the log of {log.Group}: {failed.Status}"));
            }
        }
    }

    /// <summary>A pooled buffer with space for a header before the payload.</summary>
    public static SharedBuffer Frame(ReadOnlySpan<byte> payload)
    {
        SharedBuffer buffer = SharedBuffer.Rent(EntryFrame.HeaderSize + payload.Length);
        payload.CopyTo(buffer.Span[EntryFrame.HeaderSize..]);
        return buffer;
    }
}
