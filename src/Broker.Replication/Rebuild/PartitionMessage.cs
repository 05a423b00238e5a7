using System.Buffers;
using Broker.Model;
using MessagePack;

namespace Broker.Replication;

/// <summary>Encodes the partition id in a peer call.</summary>
internal static class PartitionMessage
{
    public static readonly PeerCodec<PartitionId> Codec = new(id => Write(id), Read);

    private static byte[] Write(PartitionId id)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(bytes);
        Write(ref writer, id);
        writer.Flush();
        return bytes.WrittenSpan.ToArray();
    }

    private static PartitionId Read(ReadOnlyMemory<byte> body)
    {
        var reader = new MessagePackReader(body);
        return Read(ref reader);
    }

    public static void Write(ref MessagePackWriter writer, PartitionId id)
    {
        writer.WriteGuid(id.Topic.Value);
        writer.Write(id.Index);
    }

    public static PartitionId Read(ref MessagePackReader reader) =>
        new(new TopicId(reader.ReadGuid()), reader.ReadInt32());
}
