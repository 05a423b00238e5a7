using System.Buffers.Binary;
using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// Describes one append to a segment. The appended bytes follow it in the journal. Little-endian:
/// <code>
///  0 i32 bytes appended; 0 ends the block   32 i64 position in the segment
///  4 i32 partition                          40 i64 index of the last entry appended
///  8 topic id                               48 u32 checksum of the segment's header
/// 24 i64 first index of the segment
/// </code>
/// </summary>
internal readonly record struct JournalRecord(
    PartitionId Group, LogIndex Segment, uint SegmentChecksum, long Position, int Length, LogIndex LastIndex)
{
    public const int Size = 52;

    public static JournalRecord Read(ReadOnlySpan<byte> bytes) => new(
        new PartitionId(
            new TopicId(new Guid(bytes.Slice(8, 16), bigEndian: true)),
            BinaryPrimitives.ReadInt32LittleEndian(bytes[4..])),
        new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(bytes[24..])),
        BinaryPrimitives.ReadUInt32LittleEndian(bytes[48..]),
        BinaryPrimitives.ReadInt64LittleEndian(bytes[32..]),
        BinaryPrimitives.ReadInt32LittleEndian(bytes),
        new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(bytes[40..])));

    public void Write(Span<byte> bytes)
    {
        BinaryPrimitives.WriteInt32LittleEndian(bytes, Length);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[4..], Group.Index);
        Group.Topic.Value.TryWriteBytes(bytes[8..], bigEndian: true, out _);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[24..], Segment.Value);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[32..], Position);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[40..], LastIndex.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[48..], SegmentChecksum);
    }
}
