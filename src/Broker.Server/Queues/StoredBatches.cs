using System.Buffers.Binary;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Queues.State;
using Broker.Storage;

namespace Broker.Server.Queues;

/// <summary>Parses the record batches that a read returned.</summary>
internal static class StoredBatches
{
    public static IEnumerable<ReadOnlyMemory<byte>> In(LogSlices slices) => slices.Pieces.SelectMany(In);

    /// <param name="piece">Whole batches.</param>
    public static IEnumerable<ReadOnlyMemory<byte>> In(ReadOnlyMemory<byte> piece)
    {
        for (int at = 0, size; at < piece.Length; at += size)
        {
            size = (int)RecordBatchHeader.Read(piece.Span[at..]).SizeInBytes;
            yield return piece.Slice(at, size);
        }
    }

    public static long TimestampOf(in RecordBatchHeader header, long delta) =>
        header.Attributes.IsLogAppendTime ? header.MaxTimestamp : header.BaseTimestamp + delta;

    /// <summary>False for control batches and those of aborted transactions.</summary>
    public static bool IsDeliverable(in RecordBatchHeader header, IReadOnlyList<AbortedTransaction> aborted)
    {
        for (int i = 0; header.Attributes.IsTransactional && i < aborted.Count; i++)
        {
            AbortedTransaction each = aborted[i];
            if (each.Producer == header.ProducerId && each.First <= header.BaseOffset && header.BaseOffset <= each.Last)
                return false;
        }

        return !header.Attributes.IsControl;
    }

    /// <summary>Copies an uncompressed batch with only the given records, as compaction would leave it.</summary>
    public static SharedBuffer Filter(ReadOnlyMemory<byte> batch, ReadOnlySpan<AcquiredRange> ranges)
    {
        List<Range> kept = [];
        long baseOffset = RecordBatchHeader.Read(batch.Span).BaseOffset.Value;
        (int count, int size) = (0, RecordBatchLayout.HeaderSize);
        using var records = new RecordScanner(batch, default);
        for (int start = 0; !ranges.IsEmpty && records.MoveNext(); start = (int)records.Consumed)
        {
            long offset = baseOffset + records.OffsetDelta;
            while (!ranges.IsEmpty && ranges[0].Last < offset)
                ranges = ranges[1..];
            if (ranges.IsEmpty || offset < ranges[0].First)
                continue;

            int end = (int)records.Consumed;
            (count, size) = (count + 1, size + end - start);
            if (kept is [.., var last] && last.End.Value == start)
                kept[^1] = last.Start..end;
            else
                kept.Add(start..end);
        }

        SharedBuffer buffer = SharedBuffer.Rent(size);
        Span<byte> copy = buffer.Span, rest = copy[RecordBatchLayout.HeaderSize..];
        batch.Span[..RecordBatchLayout.HeaderSize].CopyTo(copy);
        foreach (Range range in kept)
        {
            ReadOnlySpan<byte> bytes = batch.Span[RecordBatchLayout.HeaderSize..][range];
            bytes.CopyTo(rest);
            rest = rest[bytes.Length..];
        }

        BinaryPrimitives.WriteInt32BigEndian(
            copy[RecordBatchLayout.BatchLength..], size - RecordBatchLayout.LogOverhead);
        BinaryPrimitives.WriteInt32BigEndian(copy[RecordBatchLayout.RecordCount..], count);
        BinaryPrimitives.WriteUInt32BigEndian(
            copy[RecordBatchLayout.Crc..], Crc32C.Compute(copy[RecordBatchLayout.Attributes..]));
        return buffer;
    }
}
