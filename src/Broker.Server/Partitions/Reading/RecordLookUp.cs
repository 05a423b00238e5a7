using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Storage;

namespace Broker.Server.Partitions.Reading;

/// <summary>Finds records by timestamp: the batch through the log's index, the record by scanning the batch.</summary>
internal sealed class RecordLookUp(DiskReads diskReads, BatchRules rules)
{
    public readonly record struct Found(Offset Offset, long Timestamp);

    /// <summary>The first record at or after the timestamp.</summary>
    public Task<Found?> FindAsync(IPartitionReplica replica, long timestamp, Offset limit) =>
        diskReads.RunForClientAsync(() => Find(replica, timestamp, limit));

    /// <summary>The first record with the largest timestamp.</summary>
    public Task<Found?> FindMaxAsync(IPartitionReplica replica, Offset limit) =>
        diskReads.RunForClientAsync<Found?>(() => replica.FindMaxTimestamp(limit) is { } batch
            ? Find(replica, batch.MaxTimestamp, limit)
                ?? new Found(Offset.Max(batch.BaseOffset, replica.LogStart), batch.MaxTimestamp)
            : null);

    private Found? Find(IPartitionReplica replica, long timestamp, Offset limit)
    {
        Offset from = replica.LogStart;
        while (replica.FindByTimestamp(timestamp, from, limit) is { } batch)
        {
            using var slices = new LogSlices();
            from = Offset.Max(from, batch.BaseOffset);
            ReadOutcome read = replica.ReadBatches(
                from, limit, maxBytes: 1, atLeastOne: true, memoryOnly: false, slices);
            if (read != ReadOutcome.Ok || slices.Pieces.Count == 0)
                return new Found(from, batch.MaxTimestamp);
            if (FindRecord(slices.Pieces[0], timestamp, ref from) is { } found)
                return found;
        }

        return null;
    }

    /// <param name="from">The first offset to consider. Advanced past the batch if no record matches.</param>
    public Found? FindRecord(ReadOnlyMemory<byte> batch, long timestamp, ref Offset from)
    {
        RecordBatchHeader header = RecordBatchHeader.Read(batch.Span);
        var start = new Found(Offset.Max(from, header.BaseOffset), header.MaxTimestamp);
        if (header.Attributes.IsLogAppendTime)
            return start;

        try
        {
            using var records = new RecordScanner(batch, rules);
            while (records.MoveNext())
            {
                long at = header.BaseTimestamp + records.TimestampDelta;
                Offset offset = header.BaseOffset + records.OffsetDelta;
                if (at >= timestamp && offset >= from)
                    return new Found(offset, at);
            }
        }
        catch (ProtocolException)
        {
            // An older broker stored this batch unvalidated. A consumer that starts at it misses nothing.
            return start;
        }

        // The matching record was deleted, or the header overstates the max timestamp.
        from = Offset.Max(from + 1, header.NextOffset);
        return null;
    }
}
