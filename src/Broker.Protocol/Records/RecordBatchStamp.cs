using System.Buffers.Binary;
using Broker.Model;
using static Broker.Protocol.Records.RecordBatchLayout;

namespace Broker.Protocol.Records;

/// <summary>What a leader writes into a producer's batch before it is appended.</summary>
internal static class RecordBatchStamp
{
    /// <summary>Sets base offset and leader epoch; both stand before the bytes that the checksum covers.</summary>
    public static void Stamp(Span<byte> batch, Offset baseOffset, Term leaderEpoch)
    {
        BinaryPrimitives.WriteInt64BigEndian(batch[BaseOffset..], baseOffset.Value);
        BinaryPrimitives.WriteInt32BigEndian(batch[LeaderEpoch..], leaderEpoch.Value);
    }

    /// <summary>
    /// Gives all records the broker's time (<c>message.timestamp.type=LogAppendTime</c>) and renews the checksum.
    /// </summary>
    public static void StampLogAppendTime(Span<byte> batch, long timestamp)
    {
        RecordBatchAttributes attributes = new(BinaryPrimitives.ReadInt16BigEndian(batch[Attributes..]));
        BinaryPrimitives.WriteInt16BigEndian(batch[Attributes..], attributes.WithLogAppendTime().Bits);
        StampMaxTimestamp(batch, timestamp);
    }

    /// <summary>Sets the timestamp type to CreateTime, sets the largest timestamp and updates the checksum.</summary>
    public static void StampCreateTime(Span<byte> batch, long maxTimestamp)
    {
        RecordBatchAttributes attributes = new(BinaryPrimitives.ReadInt16BigEndian(batch[Attributes..]));
        BinaryPrimitives.WriteInt16BigEndian(batch[Attributes..], attributes.WithCreateTime().Bits);
        StampMaxTimestamp(batch, maxTimestamp);
    }

    /// <summary>Corrects the largest timestamp and renews the checksum.</summary>
    public static void StampMaxTimestamp(Span<byte> batch, long maxTimestamp)
    {
        BinaryPrimitives.WriteInt64BigEndian(batch[MaxTimestamp..], maxTimestamp);
        BinaryPrimitives.WriteUInt32BigEndian(batch[Crc..], Crc32C.Compute(batch[Attributes..]));
    }

    /// <summary>Makes a batch neither idempotent nor transactional, and leaves its records as they are.</summary>
    internal static void RemoveProducer(Span<byte> batch)
    {
        short transactional = RecordBatchAttributes.Of(default, isTransactional: true).Bits;
        BinaryPrimitives.WriteInt16BigEndian(
            batch[Attributes..], (short)(RecordBatchHeader.Read(batch).Attributes.Bits & ~transactional));
        batch[RecordBatchLayout.ProducerId..RecordCount].Fill(0xFF);
        BinaryPrimitives.WriteUInt32BigEndian(batch[Crc..], Crc32C.Compute(batch[Attributes..]));
    }
}
