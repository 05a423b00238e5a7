using System.Buffers.Binary;
using Broker.Model;
using Broker.Protocol.Records;
using static Broker.Protocol.Records.RecordBatchLayout;

namespace Broker.Tiering.Restoring;

/// <summary>The record batches that a restore changes.</summary>
internal static class RestoredBatches
{
    /// <summary>Takes committed records out of their transaction, so that a later abort cannot hide them.</summary>
    public static ReadOnlySpan<byte> Committed(ReadOnlySpan<byte> batch)
    {
        if (RecordBatchHeader.Read(batch).Attributes is not { IsTransactional: true, IsControl: false })
            return batch;

        byte[] copy = batch.ToArray();
        RemoveProducer(copy);
        return copy;
    }

    /// <summary>Makes a batch neither idempotent nor transactional, and leaves its records as they are.</summary>
    public static void RemoveProducer(Span<byte> batch)
    {
        short transactional = RecordBatchAttributes.Of(default, isTransactional: true).Bits;
        BinaryPrimitives.WriteInt16BigEndian(
            batch[Attributes..], (short)(RecordBatchHeader.Read(batch).Attributes.Bits & ~transactional));
        batch[RecordBatchLayout.ProducerId..RecordCount].Fill(0xFF);
        BinaryPrimitives.WriteUInt32BigEndian(batch[Crc..], Crc32C.Compute(batch[Attributes..]));
    }
}
