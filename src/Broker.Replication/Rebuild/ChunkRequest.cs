using System.Buffers;
using Broker.Model;
using Broker.Storage;
using MessagePack;

namespace Broker.Replication;

/// <summary>A request for a chunk of a compacted segment, starting at a byte position.</summary>
internal readonly record struct ChunkRequest(PartitionId Id, BaseSegment Segment, long Position)
{
    public byte[] ToBytes()
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(bytes);
        PartitionMessage.Write(ref writer, Id);
        writer.Write(Segment.FirstIndex.Value);
        writer.Write(Segment.Generation);
        writer.Write(Segment.Length);
        writer.Write(Segment.Checksum);
        writer.Write(Position);
        writer.Flush();
        return bytes.WrittenSpan.ToArray();
    }

    public static ChunkRequest Read(ReadOnlyMemory<byte> body)
    {
        var reader = new MessagePackReader(body);
        PartitionId id = PartitionMessage.Read(ref reader);
        var segment = new BaseSegment(
            new LogIndex(reader.ReadInt64()), reader.ReadInt32(), reader.ReadInt64(), reader.ReadUInt32());
        return new ChunkRequest(id, segment, reader.ReadInt64());
    }
}
