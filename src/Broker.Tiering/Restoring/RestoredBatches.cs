using Broker.Protocol.Records;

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
        RecordBatchStamp.RemoveProducer(copy);
        return copy;
    }
}
