using System.Text;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Compression;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;

namespace Broker.Comparison.Wire;

/// <summary>The contents of byte fields: record batches, and the subscriptions and assignments of consumers.</summary>
internal static class Payloads
{
    public static byte[] Encode(IMessagePart message, short version)
    {
        using var writer = new ProtocolWriter();
        writer.WriteInt16(version);
        message.Write(writer, version);
        return writer.ToArray();
    }

    public static IMessagePart? Parse(ReadOnlyMemory<byte> bytes, string field)
    {
        IMessagePart message = field.EndsWith("Assignment", StringComparison.Ordinal)
            ? new ConsumerProtocolAssignment()
            : new ConsumerProtocolSubscription();
        try
        {
            var reader = new ProtocolReader(bytes);
            message.Read(ref reader, reader.ReadInt16());
            return message;
        }
        catch (ProtocolException)
        {
            return null;
        }
    }

    public static string Describe(
        ReadOnlyMemory<byte> records, Func<ProducerId, string> producer, Func<long, string> time)
    {
        List<string> batches = [];
        foreach ((RecordBatchHeader header, ReadOnlyMemory<byte> batch) in BatchesOf(records))
        {
            var text = new StringBuilder($"{header.BaseOffset}");
            RecordBatchAttributes kind = header.Attributes;
            text.Append(kind.Compression == CompressionType.None ? "" : $":{kind.Compression}")
                .Append(kind.IsControl ? ":marker" : kind.IsTransactional ? ":txn" : "")
                .Append(header.IsIdempotent
                    ? $":{producer(header.ProducerId)}/{header.ProducerEpoch}/{header.BaseSequence}"
                    : "")
                .Append('@').Append(time(header.MaxTimestamp));
            using var reader = new RecordBatchReader();
            reader.Open(batch);
            while (reader.TryRead(out RecordView record))
                text.Append(',').Append(kind.IsControl ? record.Key[^1] : record.Value.Length);
            batches.Add(text.ToString());
        }

        return $"({string.Join(' ', batches)})";
    }

    /// <summary>Removes the aborted transactions that begin after the returned records.</summary>
    public static FetchResponse.PartitionData Trim(FetchResponse.PartitionData data)
    {
        long end = BatchesOf(data.Records.Memory).Select(each => each.Header.NextOffset.Value).LastOrDefault();
        data.AbortedTransactions = end > 0 && data.AbortedTransactions is { } aborted
            ? [.. aborted.Where(each => each.FirstOffset < end)]
            : null;
        return data;
    }

    /// <summary>Each acquired record's offset, size and delivery count. Clients ignore the other records.</summary>
    public static string DescribeAcquired(ShareFetchResponse.PartitionData data)
    {
        Dictionary<long, int> sizes = [];
        foreach ((RecordBatchHeader header, ReadOnlyMemory<byte> batch) in BatchesOf(data.Records.Memory))
        {
            using var reader = new RecordBatchReader();
            reader.Open(batch);
            while (reader.TryRead(out RecordView record))
                sizes[header.BaseOffset.Value + record.OffsetDelta] = record.Value.Length;
        }

        IEnumerable<string> records =
            from range in data.AcquiredRecords
            from offset in Enumerable.Range((int)range.FirstOffset, (int)(range.LastOffset - range.FirstOffset) + 1)
            select $"{offset},{sizes.GetValueOrDefault(offset, -1)}x{range.DeliveryCount}";
        return $"{{AcquiredRecords=({string.Join(' ', records)})}}";
    }

    /// <summary>Leaves out a partial batch at the end, as clients do.</summary>
    private static IEnumerable<(RecordBatchHeader Header, ReadOnlyMemory<byte> Bytes)> BatchesOf(
        ReadOnlyMemory<byte> records)
    {
        while (records.Length >= RecordBatchLayout.HeaderSize
            && RecordBatchHeader.Read(records.Span) is var header && header.SizeInBytes <= records.Length)
        {
            yield return (header, records[..(int)header.SizeInBytes]);
            records = records[(int)header.SizeInBytes..];
        }
    }
}
