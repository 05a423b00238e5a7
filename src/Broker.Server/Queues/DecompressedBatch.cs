using System.Buffers.Binary;
using Broker.Protocol;
using Broker.Protocol.Compression;
using Broker.Protocol.Records;
using Broker.Storage;

namespace Broker.Server.Queues;

/// <summary>
/// An uncompressed copy of a stored batch, from which fetches cut their records. Its checksum is stale, so it is never
/// sent whole. The response memory is charged until it is disposed. Not thread-safe.
/// </summary>
internal sealed class DecompressedBatch(MemoryBudget budget) : IDisposable
{
    private const int ExpectedRatio = 4;

    private SharedBuffer? _buffer;
    private int _length;

    public ReadOnlyMemory<byte> Bytes => _buffer!.Memory[.._length];

    /// <summary>Null if the records exceed <paramref name="maxBytes"/> or the free memory, or are malformed.</summary>
    public static async ValueTask<DecompressedBatch?> CreateAsync(
        ReadOnlyMemory<byte> batch, int maxBytes, MemoryBudget budget, QueueResources resources)
    {
        RecordBatchHeader header = RecordBatchHeader.Read(batch.Span);
        DecompressedBatch? copy = new(budget);
        try
        {
            using ChunkDecoder decoder = ChunkDecoder.Create(
                header.Attributes.Compression,
                batch[RecordBatchLayout.HeaderSize..],
                maxBytes,
                resources.Limits.DecompressionBytes);
            copy.Grow((int)Math.Min((long)ExpectedRatio * batch.Length, maxBytes));
            copy.Append(batch.Span[..RecordBatchLayout.HeaderSize], maxBytes);
            bool isSealed = copy.TryFill(decoder, BatchScanner.InlineInflatedBytes, maxBytes)
                ? copy.TrySeal(header)
                : await resources.Decompression.RunAsync(
                    () => copy.TryFill(decoder, int.MaxValue, maxBytes) && copy.TrySeal(header));
            if (!isSealed)
                return null;

            (DecompressedBatch result, copy) = (copy, null);
            return result;
        }
        catch (ProtocolException)
        {
            return null;
        }
        finally
        {
            copy?.Dispose();
        }
    }

    public void Dispose()
    {
        budget.Release(_buffer?.Capacity ?? 0);
        _buffer?.Release();
        _buffer = null;
    }

    /// <summary>Returns false if it paused before the end of the stream.</summary>
    private bool TryFill(ChunkDecoder decoder, int pauseAt, int maxBytes)
    {
        while (_length < pauseAt)
        {
            ReadOnlySpan<byte> chunk = decoder.Next();
            if (chunk.IsEmpty)
                return true;
            Append(chunk, maxBytes);
        }

        return false;
    }

    private void Append(ReadOnlySpan<byte> bytes, int maxBytes)
    {
        if (_length + bytes.Length > _buffer!.Length)
            Grow(Math.Max(_length + bytes.Length, (int)Math.Min(2L * _length, maxBytes)));
        bytes.CopyTo(_buffer.Span[_length..]);
        _length += bytes.Length;
    }

    private void Grow(int size)
    {
        // Other share-partitions may have taken the memory that was spare when this began.
        if (budget.Used + size > budget.Limit / 2)
            throw new ProtocolException("the records decompress to more than the free response memory");
        SharedBuffer larger = SharedBuffer.Rent(size);
        budget.Reserve(larger.Capacity);
        _buffer?.Span[.._length].CopyTo(larger.Span);
        Dispose();
        _buffer = larger;
    }

    /// <summary>Checks what <see cref="StoredBatches.Filter"/> relies on, and marks the batch uncompressed.</summary>
    private bool TrySeal(in RecordBatchHeader header)
    {
        Span<byte> batch = _buffer!.Span[.._length];
        int position = RecordBatchLayout.HeaderSize;
        for (int i = 0, last = -1; i < header.RecordCount; i++)
        {
            if (!RecordParser.TryRead(batch, ref position, out RecordView record)
                || record.OffsetDelta <= last || record.OffsetDelta > header.LastOffsetDelta)
            {
                return false;
            }

            last = record.OffsetDelta;
        }

        BinaryPrimitives.WriteInt32BigEndian(
            batch[RecordBatchLayout.BatchLength..], _length - RecordBatchLayout.LogOverhead);
        BinaryPrimitives.WriteInt16BigEndian(
            batch[RecordBatchLayout.Attributes..], header.Attributes.With(CompressionType.None).Bits);
        return position == _length;
    }
}
