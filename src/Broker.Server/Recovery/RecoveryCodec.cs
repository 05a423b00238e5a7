using System.Buffers;
using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Storage;

namespace Broker.Server.Recovery;

/// <summary>The little-endian encoding of the recovery files. Inventories are sent to peers in the same form.</summary>
internal static class RecoveryCodec
{
    private const int GuidSize = 16;

    public static byte[] Encode(ImmutableArray<BrokerId> brokers) => Write(writer => WriteBrokers(writer, brokers));

    public static ImmutableArray<BrokerId> DecodeBrokers(byte[] bytes) => Read(bytes, ReadBrokers);

    public static byte[] Encode(RecoveryRequest request) =>
        [.. request.Cluster.Value.ToByteArray(), .. Encode(request.Survivors)];

    public static RecoveryRequest DecodeRequest(byte[] bytes) =>
        new(new ClusterId(new Guid(bytes.AsSpan(0, GuidSize))), DecodeBrokers(bytes[GuidSize..]));

    public static byte[] Encode(SurvivorInventory inventory) => Write(writer =>
    {
        writer.Write(inventory.Broker.Value);
        WriteMetadata(writer, inventory.Metadata);
        writer.Write(inventory.Replicas.Count);
        foreach ((PartitionId id, ReplicaPosition position) in inventory.Replicas)
        {
            writer.Write(id.Topic.Value.ToByteArray());
            writer.Write(id.Index);
            writer.Write(position.LastTerm.Value);
            writer.Write(position.LastIndex.Value);
            writer.Write(position.CurrentTerm.Value);
        }

        WriteMetadata(writer, inventory.Copy);
        writer.Write(inventory.Metadata.CommitIndex);
        writer.Write(inventory.Metadata.Tail.Length);
        foreach ((long index, ulong hash) in inventory.Metadata.Tail)
        {
            writer.Write(index);
            writer.Write(hash);
        }
    });

    /// <exception cref="DataDirectoryException">A release before 1.4.0 wrote it.</exception>
    public static SurvivorInventory DecodeInventory(byte[] bytes) => Read(bytes, reader =>
    {
        var broker = new BrokerId(reader.ReadInt32());
        StoredMetadata metadata = ReadMetadata(reader);
        Dictionary<PartitionId, ReplicaPosition> replicas = [];
        for (int left = reader.ReadInt32(); left > 0; left--)
        {
            var id = new PartitionId(new TopicId(new Guid(reader.ReadBytes(GuidSize))), reader.ReadInt32());
            replicas[id] = new ReplicaPosition(
                new Term(reader.ReadInt32()), new LogIndex(reader.ReadInt64()), new Term(reader.ReadInt32()));
        }

        // All survivors must compute the same plan, and such a release computes it without the rest.
        if (reader.BaseStream.Position == bytes.Length)
        {
            throw new DataDirectoryException(
                $"Broker {broker} began this recovery with a release before 1.4.0, so this release cannot continue it. "
                + "Start all survivors with that release, and upgrade afterwards. If the other survivors have "
                + "finished and are upgraded, move this data directory away and start with an empty one.");
        }

        StoredMetadata copy = ReadMetadata(reader);
        metadata = metadata with
        {
            CommitIndex = reader.ReadInt64(),
            Tail = [.. Enumerable.Range(0, reader.ReadInt32()).Select(_ => (reader.ReadInt64(), reader.ReadUInt64()))],
        };
        return new SurvivorInventory(broker, metadata, replicas) { Copy = copy };
    });

    private static void WriteMetadata(BinaryWriter writer, StoredMetadata metadata)
    {
        byte[] image = ImageCodec.Encode(metadata.Image);
        writer.Write(image.Length);
        writer.Write(image);
        writer.Write(metadata.LastTerm);
        WriteBrokers(writer, metadata.Voters);
    }

    private static StoredMetadata ReadMetadata(BinaryReader reader) => new(
        ImageCodec.Decode(new ReadOnlySequence<byte>(reader.ReadBytes(reader.ReadInt32()))),
        reader.ReadInt64(),
        ReadBrokers(reader));

    private static void WriteBrokers(BinaryWriter writer, ImmutableArray<BrokerId> brokers)
    {
        writer.Write(brokers.Length);
        foreach (BrokerId broker in brokers)
            writer.Write(broker.Value);
    }

    private static ImmutableArray<BrokerId> ReadBrokers(BinaryReader reader) =>
        [.. Enumerable.Range(0, reader.ReadInt32()).Select(_ => new BrokerId(reader.ReadInt32()))];

    private static byte[] Write(Action<BinaryWriter> write)
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        write(writer);
        return stream.ToArray();
    }

    private static T Read<T>(byte[] bytes, Func<BinaryReader, T> read)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes));
        return read(reader);
    }
}
