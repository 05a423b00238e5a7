using System.Buffers;
using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using MessagePack;

namespace Broker.MetadataQuorum;

/// <summary>Encodes requests and responses as MessagePack arrays. Readers ignore extra values at the end.</summary>
internal static class PeerCodec
{
    private const int IdentitySize = 16;

    /// <summary>The request type, which is the first value of every request.</summary>
    public static QuorumRequest KindOf(ReadOnlyMemory<byte> bytes)
    {
        var reader = new MessagePackReader(bytes);
        Expect(ref reader, 1);
        return (QuorumRequest)reader.ReadInt32();
    }

    public static byte[] Question(QuorumRequest question, FollowedPoint known = default) =>
        Write(5, (ref MessagePackWriter writer) =>
        {
            writer.Write((int)question);
            WriteLeadership(ref writer, known.Leadership);
            writer.Write(known.Index);
            writer.Write((long)known.Patience.TotalMilliseconds);
        });

    public static FollowedPoint ReadPoint(ReadOnlyMemory<byte> bytes)
    {
        var reader = new MessagePackReader(bytes);
        Expect(ref reader, 5);
        reader.ReadInt32();
        var leadership = new MetadataLeadership(new BrokerId(reader.ReadInt32()), reader.ReadInt64());
        long index = reader.ReadInt64();
        long patience = Math.Clamp(reader.ReadInt64(), 0, int.MaxValue);
        return new FollowedPoint(leadership, index, TimeSpan.FromMilliseconds(patience));
    }

    public static byte[] BootstrapState(BootstrapState standing) => Write(4, (ref MessagePackWriter writer) =>
    {
        writer.Write((int)standing.Kind);
        WriteGuid(ref writer, standing.Incarnation.Value);
        WriteGuid(ref writer, standing.Cluster.Value);
        writer.WriteArrayHeader(standing.Founders.Length * 2);
        foreach (InitialVoter founder in standing.Founders)
        {
            writer.Write(founder.Broker.Value);
            WriteGuid(ref writer, founder.Incarnation.Value);
        }
    });

    public static BootstrapState ReadStanding(ReadOnlyMemory<byte> bytes)
    {
        var reader = new MessagePackReader(bytes);
        Expect(ref reader, 4);
        var kind = (BootstrapRole)reader.ReadInt32();
        var incarnation = new Incarnation(ReadGuid(ref reader));
        var cluster = new ClusterId(ReadGuid(ref reader));
        var founders = new InitialVoter[reader.ReadArrayHeader() / 2];
        for (int i = 0; i < founders.Length; i++)
        {
            founders[i] = new InitialVoter(new BrokerId(reader.ReadInt32()), new Incarnation(ReadGuid(ref reader)));
        }

        return new BootstrapState(kind, incarnation, cluster, [.. founders]);
    }

    public static byte[] FeedResponse(
        MetadataLeadership leadership, int relays, IReadOnlyList<FollowedEntry> entries) =>
        Write(5, (ref MessagePackWriter writer) =>
        {
            WriteLeadership(ref writer, leadership);
            writer.WriteNil();
            writer.WriteArrayHeader(entries.Count * 2);
            foreach (FollowedEntry entry in entries)
            {
                writer.Write(entry.Index);
                writer.Write(entry.Bytes.Span);
            }

            writer.Write(relays);
        });

    public static byte[] FeedResponse(MetadataLeadership leadership, int relays, ClusterImage image) =>
        Write(5, (ref MessagePackWriter writer) =>
        {
            WriteLeadership(ref writer, leadership);
            writer.Write(ImageCodec.Encode(image));
            writer.WriteArrayHeader(0);
            writer.Write(relays);
        });

    public static FeedResponse ReadNews(ReadOnlyMemory<byte> bytes)
    {
        var reader = new MessagePackReader(bytes);
        int values = Expect(ref reader, 4);
        var leadership = new MetadataLeadership(new BrokerId(reader.ReadInt32()), reader.ReadInt64());
        ClusterImage? image = reader.ReadBytes() is { } snapshot ? ImageCodec.Decode(snapshot) : null;
        var entries = new FollowedEntry[reader.ReadArrayHeader() / 2];
        for (int i = 0; i < entries.Length; i++)
        {
            entries[i] = new FollowedEntry(reader.ReadInt64(), reader.ReadBytes().GetValueOrDefault().ToArray());
        }

        return new FeedResponse(leadership, image, [.. entries], values > 4 ? reader.ReadInt32() : 0);
    }

    /// <summary>The barrier's index, or −1 from a broker that does not lead.</summary>
    public static byte[] Barrier(long index) => Write(1, (ref MessagePackWriter writer) => writer.Write(index));

    public static long ReadBarrier(ReadOnlyMemory<byte> bytes)
    {
        var reader = new MessagePackReader(bytes);
        Expect(ref reader, 1);
        return reader.ReadInt64();
    }

    public delegate void Writing(ref MessagePackWriter writer);

    public static byte[] Write(int values, Writing write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(buffer);
        writer.WriteArrayHeader(values);
        write(ref writer);
        writer.Flush();
        return buffer.WrittenSpan.ToArray();
    }

    public static void WriteLeadership(ref MessagePackWriter writer, MetadataLeadership leadership)
    {
        writer.Write(leadership.Leader.Value);
        writer.Write(leadership.Term);
    }

    public static void WriteGuid(ref MessagePackWriter writer, Guid value)
    {
        writer.WriteBinHeader(IdentitySize);
        value.TryWriteBytes(writer.GetSpan(IdentitySize), bigEndian: true, out int written);
        writer.Advance(written);
    }

    public static Guid ReadGuid(ref MessagePackReader reader)
    {
        byte[] bytes = reader.ReadBytes().GetValueOrDefault().ToArray();
        return bytes.Length == IdentitySize
            ? new Guid(bytes, bigEndian: true)
            : throw new MessagePackSerializationException("A UUID must have 16 bytes.");
    }

    /// <summary>Reads an array header of at least this many values, and returns their number.</summary>
    public static int Expect(ref MessagePackReader reader, int values) =>
        reader.ReadArrayHeader() is var count && count >= values
            ? count
            : throw new MessagePackSerializationException($"A message must have {values} values.");
}
