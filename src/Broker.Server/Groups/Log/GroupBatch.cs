using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Coordination;

namespace Broker.Server.Groups.Log;

/// <summary>Encodes group records as batches, and decodes committed batches.</summary>
internal static class GroupBatch
{
    /// <param name="now">The records' timestamp, in Unix milliseconds.</param>
    public static byte[] Of(IReadOnlyList<GroupRecord> records, long now) =>
        CoordinatorBatch.Of(records.Select(GroupRecordCodec.Encode), now);

    /// <summary>Offsets that are committed with a producer's transaction.</summary>
    public static byte[] Of(IReadOnlyList<OffsetRecord> records, long now, ProducerId producer, short epoch) =>
        CoordinatorBatch.Of(records.Select(GroupRecordCodec.Encode), now, producer, epoch);

    /// <summary>As few batches as hold the records without exceeding <paramref name="maxBytes"/>.</summary>
    public static IEnumerable<byte[]> Split(IEnumerable<GroupRecord> records, long now, long maxBytes)
    {
        const int RecordOverhead = 24;
        List<(byte[], byte[]?)> batch = [];
        long bytes = RecordBatchLayout.HeaderSize;
        foreach ((byte[] key, byte[]? value) in records.Select(GroupRecordCodec.Encode))
        {
            int size = RecordOverhead + key.Length + (value?.Length ?? 0);
            if (batch.Count > 0 && bytes + size > maxBytes)
            {
                yield return CoordinatorBatch.Of(batch, now);
                (batch, bytes) = ([], RecordBatchLayout.HeaderSize);
            }

            batch.Add((key, value));
            bytes += size;
        }

        if (batch.Count > 0)
            yield return CoordinatorBatch.Of(batch, now);
    }

    /// <summary>Decodes the records of known types, or a transaction marker.</summary>
    /// <param name="unreadable">Called with the reason for each malformed record or batch.</param>
    public static IReadOnlyList<GroupRecord> Read(ReadOnlyMemory<byte> batch, Action<string> unreadable)
    {
        RecordBatchHeader header = RecordBatchHeader.Read(batch.Span);
        if (header.Attributes.IsControl)
            return ReadMarker(batch, header.ProducerId, unreadable);

        IReadOnlyList<GroupRecord> records = CoordinatorBatch.Read(batch, GroupRecordCodec.Decode, unreadable);
        return header.Attributes.IsTransactional
            ? [.. records.OfType<OffsetRecord>().Select(offset => new PendingOffset(header.ProducerId, offset))]
            : records;
    }

    private static IReadOnlyList<GroupRecord> ReadMarker(
        ReadOnlyMemory<byte> batch, ProducerId producer, Action<string> unreadable)
    {
        try
        {
            return TransactionMarker.Read(batch) is { } marker
                ? [new TransactionEnded(producer, marker.IsCommit)]
                : [];
        }
        catch (ProtocolException malformed)
        {
            unreadable(malformed.Message);
            return [];
        }
    }
}
