using Broker.Model;
using Broker.Protocol.Compression;

namespace Broker.Protocol.Records;

/// <summary>
/// Judges a batch that a producer sent. What is checked always: the header, the checksum, that the count and the last
/// offset agree, the attributes. The records of an uncompressed batch are walked once; a compressed one is opened
/// only if asked.
/// </summary>
internal static class RecordBatchValidator
{
    private const int NoRecord = -1;
    private const long NoTimestamp = -1;

    /// <summary>Bounds the response: a small compressed batch can hold millions of invalid records.</summary>
    private const int MaxRecordErrors = 10_000;

    /// <param name="batch">Exactly one batch is expected; a producer sends one for each partition.</param>
    /// <param name="rules">What the topic asks for.</param>
    public static BatchVerdict Validate(ReadOnlyMemory<byte> batch, in BatchRules rules)
    {
        ReadOnlySpan<byte> bytes = batch.Span;
        if (bytes.Length < RecordBatchLayout.HeaderSize)
        {
            // The magic stands at the same place in every format, so an old one can be named even if the rest is short.
            byte magic = bytes.Length > RecordBatchLayout.Magic ? bytes[RecordBatchLayout.Magic] : byte.MaxValue;
            return magic < RecordBatchLayout.CurrentMagic
                ? Refuse(default, BatchFault.UnsupportedMagic,
                    $"message format {magic} is not supported; upgrade the client")
                : Refuse(default, BatchFault.Truncated, $"{bytes.Length} bytes are too few for a record batch");
        }

        RecordBatchHeader header = RecordBatchHeader.Read(bytes);
        if (CheckHeader(bytes, header, rules) is { } refusal)
        {
            return refusal;
        }

        if (header.Attributes.Compression != CompressionType.None && !rules.OpenCompressed)
        {
            return Accept(header, header.MaxTimestamp);
        }

        var records = new RecordScanner(batch, rules);
        try
        {
            return Walk(ref records, header, rules);
        }
        catch (ProtocolException e)
        {
            BatchVerdict unreadable = Refuse(header, BatchFault.InvalidRecord, e.Message);
            return unreadable with { ExceedsDecompressionLimit = records.ExceededLimit };
        }
        finally
        {
            records.Dispose();
        }
    }

    private static BatchVerdict? CheckHeader(ReadOnlySpan<byte> batch, in RecordBatchHeader header, in BatchRules rules)
    {
        if (header.Magic != RecordBatchLayout.CurrentMagic)
        {
            return Refuse(header, BatchFault.UnsupportedMagic,
                $"message format {header.Magic} is not supported; upgrade the client");
        }

        if (header.SizeInBytes != batch.Length)
        {
            return Refuse(header, BatchFault.Truncated,
                $"the batch declares {header.SizeInBytes} bytes, but {batch.Length} were sent; send exactly one batch");
        }

        if (batch.Length > rules.MaxBatchBytes)
        {
            return Refuse(header, BatchFault.TooLarge,
                $"the batch has {batch.Length} bytes, max.message.bytes allows {rules.MaxBatchBytes}");
        }

        if (header.Crc != Crc32C.Compute(batch[RecordBatchLayout.Attributes..]))
        {
            return Refuse(header, BatchFault.CorruptCrc, "the batch is corrupt: its checksum does not match");
        }

        return CheckFields(header, rules.IsStored);
    }

    private static BatchVerdict? CheckFields(in RecordBatchHeader header, bool isStored)
    {
        RecordBatchAttributes attributes = header.Attributes;
        if (attributes.Compression > CompressionType.Zstd)
        {
            return Refuse(
                header, BatchFault.UnsupportedCodec, $"unknown compression codec {(byte)attributes.Compression}");
        }

        if (!(isStored ? attributes.WithoutDeleteHorizon() : attributes).IsKnown || attributes.IsControl)
        {
            return Refuse(header, BatchFault.InvalidRecord,
                $"a producer must not set attributes {attributes.Bits:x4}");
        }

        if (isStored
            ? header.RecordCount < 0 || header.LastOffsetDelta is < 0 or int.MaxValue
            : header.RecordCount <= 0 || header.LastOffsetDelta != header.RecordCount - 1)
        {
            return Refuse(header, BatchFault.InvalidRecord,
                $"record count {header.RecordCount} does not match last offset delta {header.LastOffsetDelta}");
        }

        bool namesProducer = header.ProducerEpoch >= 0 && header.BaseSequence >= 0;
        if (!isStored && (header.IsIdempotent ? !namesProducer : attributes.IsTransactional))
        {
            return Refuse(header, BatchFault.InvalidRecord,
                $"producer {header.ProducerId}, epoch {header.ProducerEpoch}, sequence {header.BaseSequence} disagree");
        }

        return null;
    }

    private static BatchVerdict Walk(ref RecordScanner records, in RecordBatchHeader header, in BatchRules rules)
    {
        (long earliest, long latest) = (rules.MinTimestamp ?? long.MinValue, rules.MaxTimestamp ?? long.MaxValue);
        (long maxTimestamp, int previous) = (long.MinValue, -1);
        List<RecordError>? errors = null;
        string? outOfRange = null;
        IRecordCheck? content = rules.Content;
        int maxRecordBytes = (int)Math.Min(rules.MaxBufferBytes, (long)rules.MaxInflatedBytes + ZigZag.MaxInt32Bytes);
        using BoundedBuffer? buffer = content is null ? null : new BoundedBuffer(maxRecordBytes);
        for (int i = 0; i < header.RecordCount && errors is not { Count: MaxRecordErrors }; i++)
        {
            string? invalidContent = null;
            if (buffer is null)
            {
                if (!records.MoveNext())
                    return Refuse(header, BatchFault.InvalidRecord, $"record {i} is malformed", i);
            }
            else if (records.MoveNextWithContent(buffer, out RecordView record))
            {
                invalidContent = content!.Check(record);
            }
            else
            {
                string tooLarge = $"record {i} has more than {maxRecordBytes} bytes, so it cannot be validated";
                return Refuse(header, BatchFault.InvalidRecord, tooLarge, i) with { ExceedsDecompressionLimit = true };
            }

            int delta = records.OffsetDelta;
            if (rules.IsStored ? delta <= previous || delta > header.LastOffsetDelta : delta != i)
                return Refuse(header, BatchFault.InvalidRecord, $"record {i} has offset delta {delta}", i);
            previous = delta;

            long timestamp = header.BaseTimestamp + records.TimestampDelta;
            maxTimestamp = Math.Max(maxTimestamp, timestamp);
            if (rules.RequiresKeys && !records.HasKey)
            {
                (errors ??= []).Add(new RecordError(i, "A record of a compacted topic needs a key."));
            }
            else if ((timestamp < earliest || timestamp > latest) && timestamp != NoTimestamp)
            {
                outOfRange ??= $"The timestamp is out of range: message.timestamp.before.max.ms and "
                    + $"message.timestamp.after.max.ms allow [{earliest}, {latest}].";
                (errors ??= []).Add(new RecordError(i, outOfRange));
            }
            else if ((records.ScheduleError(timestamp, rules) ?? invalidContent) is { } invalid)
            {
                (errors ??= []).Add(new RecordError(i, invalid));
            }
        }

        if (errors is [var first, ..])
        {
            BatchFault fault = outOfRange is null ? BatchFault.InvalidRecord : BatchFault.InvalidTimestamp;
            string message = outOfRange ?? (content is null ? first.Message : $"Record {first.Index}: {first.Message}");
            return Refuse(header, fault, message, first.Index) with { RecordErrors = errors };
        }

        return records.HasMore()
            ? Refuse(header, BatchFault.InvalidRecord, "there are extra bytes after the last record")
            : Accept(header, maxTimestamp);
    }

    private static BatchVerdict Accept(in RecordBatchHeader header, long maxCreateTime)
    {
        long maxTimestamp = header.Attributes.IsLogAppendTime ? header.MaxTimestamp : maxCreateTime;
        return new(BatchFault.None, header, maxTimestamp, NoRecord, null) { MaxCreateTime = maxCreateTime };
    }

    private static BatchVerdict Refuse(
        in RecordBatchHeader header, BatchFault fault, string message, int record = NoRecord) =>
        new(fault, header, header.MaxTimestamp, record, message);
}
