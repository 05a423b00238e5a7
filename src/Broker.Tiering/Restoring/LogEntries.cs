using Broker.Model;
using Broker.Protocol.Records;
using Broker.Server.Recovery;
using Broker.Storage;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Restoring;

/// <summary>Parses the entries of a backup, and appends them and the markers that they lack.</summary>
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

    /// <summary>The highest epoch fences the producer for good.</summary>
    public static void AppendAbort(this PartitionLog log, Term term, ProducerId producer, long timestamp) =>
        log.AppendBatch(
            term,
            new TransactionMarker(IsCommit: false, CoordinatorEpoch: term.Value)
                .ToBatch(producer, short.MaxValue, timestamp));
}
