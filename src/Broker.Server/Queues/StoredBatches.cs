using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Queues.State;
using Broker.Storage;

namespace Broker.Server.Queues;

/// <summary>Parses the record batches that a read returned.</summary>
internal static class StoredBatches
{
    private const int PositionInterval = 8;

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

    /// <summary>The checksum does not cover it.</summary>
    public static void SetBaseOffset(Span<byte> batch, long offset) =>
        BinaryPrimitives.WriteInt64BigEndian(batch, offset);

    public static long TimestampOf(in RecordBatchHeader header, long delta) =>
        header.Attributes.IsLogAppendTime ? header.MaxTimestamp : header.BaseTimestamp + delta;

    /// <summary>False for empty and control batches, and those of aborted transactions.</summary>
    public static bool IsDeliverable(in RecordBatchHeader header, IReadOnlyList<AbortedTransaction> aborted)
    {
        for (int i = 0; header.Attributes.IsTransactional && i < aborted.Count; i++)
        {
            AbortedTransaction each = aborted[i];
            if (each.Producer == header.ProducerId && each.First <= header.BaseOffset && header.BaseOffset <= each.Last)
                return false;
        }

        return !header.Attributes.IsControl && header.RecordCount > 0;
    }

    /// <summary>Where every eighth record of an uncompressed batch starts, from the end of its header.</summary>
    public static int[] PositionsIn(ReadOnlyMemory<byte> batch)
    {
        ReadOnlySpan<byte> records = batch.Span[RecordBatchLayout.HeaderSize..];
        int count = RecordBatchHeader.Read(batch.Span).RecordCount;
        int[] positions = new int[((count - 1) / PositionInterval) + 1];
        for (int i = 0, at = 0; i < count; i++)
        {
            if (i % PositionInterval == 0)
                positions[i / PositionInterval] = at;
            int length = ReadVarint(records, ref at);
            at += length;
        }

        return positions;
    }

    /// <summary>Copies an uncompressed batch with only the given records, as compaction would leave it.</summary>
    /// <param name="positions">From <see cref="PositionsIn"/>, to skip the other records.</param>
    /// <returns>Null if the copy would exceed <paramref name="maxBytes"/>.</returns>
    public static SharedBuffer? Filter(
        ReadOnlyMemory<byte> batch, ReadOnlySpan<AcquiredRange> ranges, int[]? positions, int maxBytes)
    {
        List<Range> kept = [];
        RecordBatchHeader header = RecordBatchHeader.Read(batch.Span);
        ReadOnlySpan<byte> records = batch.Span[RecordBatchLayout.HeaderSize..];
        (int count, int size) = (0, RecordBatchLayout.HeaderSize);

        // A fetch may want a few records of thousands, so only their lengths are read, unless compaction left gaps.
        bool hasGaps = header.RecordCount != header.LastOffsetDelta + 1L;
        long offset = header.BaseOffset.Value;
        for (int start = 0, end; !ranges.IsEmpty && start < records.Length; start = end, offset++)
        {
            while (ranges.Length > 1 && ranges[0].Last < offset)
                ranges = ranges[1..];
            long nearest = (ranges[0].First - header.BaseOffset.Value) / PositionInterval;
            if (!hasGaps && nearest < positions?.Length && nearest >= 0 && positions[nearest] > start)
                (start, offset) = (positions[nearest], header.BaseOffset.Value + (nearest * PositionInterval));

            int at = start;
            end = ReadVarint(records, ref at) + at;
            if (hasGaps)
            {
                // The attributes and the timestamp come first.
                at += 2 + records[(at + 1)..].IndexOfAnyInRange((byte)0, (byte)0x7f);
                offset = header.BaseOffset.Value + ReadVarint(records, ref at);
            }

            while (!ranges.IsEmpty && ranges[0].Last < offset)
                ranges = ranges[1..];
            if (ranges.IsEmpty || offset < ranges[0].First)
                continue;

            (count, size) = (count + 1, size + end - start);
            if (kept is [.., var last] && last.End.Value == start)
                kept[^1] = last.Start..end;
            else
                kept.Add(start..end);
        }

        if (size > maxBytes)
            return null;

        SharedBuffer buffer = SharedBuffer.Rent(size);
        Span<byte> copy = buffer.Span, rest = copy[RecordBatchLayout.HeaderSize..];
        batch.Span[..RecordBatchLayout.HeaderSize].CopyTo(copy);
        foreach (Range range in kept)
        {
            ReadOnlySpan<byte> bytes = records[range];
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

    /// <summary>Reads a zigzag number of a validated batch, which is not negative.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int ReadVarint(ReadOnlySpan<byte> bytes, ref int at)
    {
        int value = bytes[at] & 0x7f;
        for (int shift = 7; bytes[at++] >= 0x80; shift += 7)
            value |= (bytes[at] & 0x7f) << shift;
        return value >>> 1;
    }
}
