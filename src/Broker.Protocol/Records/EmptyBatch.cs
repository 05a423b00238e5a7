using System.Buffers.Binary;
using Broker.Model;
using static Broker.Protocol.Records.RecordBatchLayout;

namespace Broker.Protocol.Records;

/// <summary>A record batch that takes offsets and has no records, like one that compaction leaves.</summary>
internal static class EmptyBatch
{
    /// <param name="offsets">Limited to as many as one batch can take.</param>
    public static byte[] Create(long offsets, long timestamp)
    {
        byte[] bytes = new byte[HeaderSize];
        Span<byte> batch = bytes;
        BinaryPrimitives.WriteInt32BigEndian(batch[BatchLength..], HeaderSize - LogOverhead);
        batch[Magic] = CurrentMagic;
        BinaryPrimitives.WriteInt32BigEndian(batch[LastOffsetDelta..], (int)Math.Min(offsets, int.MaxValue) - 1);
        BinaryPrimitives.WriteInt64BigEndian(batch[BaseTimestamp..], timestamp);
        BinaryPrimitives.WriteInt64BigEndian(batch[MaxTimestamp..], timestamp);
        batch[RecordBatchLayout.ProducerId..RecordCount].Fill(0xFF);
        BinaryPrimitives.WriteUInt32BigEndian(batch[Crc..], Crc32C.Compute(batch[Attributes..]));
        return bytes;
    }
}
