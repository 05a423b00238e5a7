using Broker.Model;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Remote;
using Broker.Server.Partitions.Transactions;
using Broker.Storage;

namespace Broker.Tiering.Objects;

/// <summary>Builds objects from a replica's log.</summary>
internal sealed class LogObjects(PartitionLog log, Partition partition, int objectBytes)
{
    private const int ReadBytes = 1 << 20;

    public HeapPressure Pressure { get; init; } = HeapPressure.OfProcess;

    /// <summary>Blocks on the disk. Returns null if the records were deleted meanwhile.</summary>
    /// <param name="limit">At most the last stable offset, so that the outcome of each transaction is known.</param>
    /// <param name="now">Unix milliseconds.</param>
    /// <exception cref="StorageException">The log is corrupt.</exception>
    public SealedObject? Build(Offset from, Offset limit, long now)
    {
        int maxBytes = Pressure.ScaleObject(objectBytes);
        using var writer = new ObjectWriter((int)Math.Min(log.BytesFrom(from), maxBytes), maxBytes);
        using var slices = new LogSlices();
        (Offset next, LogIndex last, long? retainedSince) = (from, LogIndex.Zero, null);
        var scan = new AbortScan();
        while (next < limit && writer.Length < maxBytes)
        {
            // Near the end of the object, a batch that does not fit is left for the next.
            int left = maxBytes - writer.Length;
            ReadOutcome read = log.ReadDataFrames(
                next, limit, Math.Min(ReadBytes, left), atLeastOne: writer.Length == 0 || left > ReadBytes, slices);
            if (read == ReadOutcome.Damaged)
                throw new StorageException($"The log of {log.Group} is corrupt: {log.Damage}");
            if (read != ReadOutcome.Ok || slices.NextOffset <= next)
                break;

            foreach (LogEntry entry in slices.Frames)
            {
                // The empty batches of an offset gap have no timestamp, and no record that needs to be retained.
                long timestamp = log.MaxTimestampOf(entry);
                if (timestamp >= 0 || entry.HasRecords)
                    retainedSince = Math.Max(retainedSince ?? 0, timestamp < 0 ? now : Math.Min(timestamp, now));
                writer.BeginEpoch(new RemoteEpoch(entry.Term, entry.Offset));
                writer.Append(entry.Frame.Span, entry.Offset, timestamp);
                scan.Add(entry.Payload);
            }

            // The read may have passed uncommitted entries after the last batch, or a gap that compaction left.
            next = slices.NextOffset;
            last = slices.Frames is [.., var batch] && batch.NextOffset == next ? batch.Index : slices.LastIndex;
        }

        return next > from && log.TermOf(last) is { } term && FindAborted(from, next, scan) is { } aborted
            ? writer.Finish(new ObjectIndex
            {
                Partition = log.Group,
                First = from,
                Next = next,
                LastIndex = last,
                LastTerm = term,
                RetainedSince = retainedSince ?? (writer.Length > 0 ? now : 0),
                Aborted = [.. aborted],
            })
            : null;
    }

    private IReadOnlyList<AbortedTransaction>? FindAborted(Offset from, Offset next, AbortScan scan)
    {
        IReadOnlyList<AbortedTransaction>? indexed = partition.Transactions.Aborted(from, next);
        return indexed is not null && from < partition.Transactions.OmittedBelow
            ? scan.Finish(partition.TransactionEnds, next)
            : indexed;
    }
}
