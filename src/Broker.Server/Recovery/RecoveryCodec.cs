using System.Buffers;
using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Storage;

namespace Broker.Server.Recovery;

/// <summary>The little-endian encoding of the recovery files, and of the peer calls of a recovery.</summary>
internal static class RecoveryCodec
{
    private const int GuidSize = 16;

    public static byte[] Encode(ImmutableArray<BrokerId> brokers) => Write(writer => WriteBrokers(writer, brokers));

    public static ImmutableArray<BrokerId> DecodeBrokers(byte[] bytes) => Read(bytes, ReadBrokers);

    public static byte[] Encode(RecoveryRequest request) =>
        [.. request.Cluster.Value.ToByteArray(), .. Encode(request.Survivors)];

    public static RecoveryRequest DecodeRequest(byte[] bytes) =>
        new(new ClusterId(new Guid(bytes.AsSpan(0, GuidSize))), DecodeBrokers(bytes[GuidSize..]));

    public static byte[] Encode(RecoveryOrder order) => Write(writer =>
    {
        writer.Write((byte)order.Step);
        WriteBlock(writer, order.Request is null ? [] : Encode(order.Request));
        writer.Write(order.Hash);
        writer.Write(order.Download is not null);
        if (order.Download is not { } download)
            return;

        writer.Write(download.Point);
        WriteBlock(writer, ImageCodec.Encode(download.Image));
        writer.Write(download.Partitions.Count);
        foreach (PartitionId id in download.Partitions)
            WritePartition(writer, id);
    });

    public static RecoveryOrder DecodeOrder(byte[] bytes) => Read(bytes, reader =>
        new RecoveryOrder((RecoveryStep)reader.ReadByte(), ReadRequest(reader), reader.ReadString())
        {
            Download = reader.ReadBoolean()
                ? new(reader.ReadInt64(), ImageCodec.Decode(new(ReadBlock(reader))), ReadList(reader, ReadPartition))
                : null,
        });

    public static byte[] Encode(SurvivorReport report) => Write(writer =>
    {
        writer.Write(report.Broker.Value);
        writer.Write(report.State.Cluster.Value.ToByteArray());
        writer.Write((byte)report.State.Stage);
        WriteBlock(writer, report.State.Request is null ? [] : Encode(report.State.Request));
        writer.Write(report.State.Hash);
        writer.Write(report.State.HasDownload);
        writer.Write(report.State.HasInventory);
        writer.Write(report.Obstacle ?? "");
        WriteBlock(writer, report.Inventory is null ? [] : Encode(report.Inventory));
        WriteBrokers(writer, report.Configured);
        WriteBrokers(writer, report.Connected);
        writer.Write(report.Addresses.Length);
        foreach ((BrokerId broker, HostAndPort address) in report.Addresses)
        {
            writer.Write(broker.Value);
            writer.Write(address.Host);
            writer.Write(address.Port);
        }

        writer.Write(report.Notes.Length);
        foreach (string note in report.Notes)
            writer.Write(note);
    });

    public static SurvivorReport DecodeReport(byte[] bytes) => Read(bytes, reader => new SurvivorReport(
        new BrokerId(reader.ReadInt32()),
        new(new(new Guid(reader.ReadBytes(GuidSize))), (RecoveryStage)reader.ReadByte(), ReadRequest(reader))
        {
            Hash = reader.ReadString(),
            HasDownload = reader.ReadBoolean(),
            HasInventory = reader.ReadBoolean(),
        },
        reader.ReadString() is [_, ..] obstacle ? obstacle : null)
    {
        Inventory = ReadBlock(reader) is [_, ..] inventory ? DecodeInventory(inventory) : null,
        Configured = ReadBrokers(reader),
        Connected = ReadBrokers(reader),
        Addresses = ReadList(
            reader, each => new PeerAddress(new(each.ReadInt32()), new(each.ReadString(), each.ReadInt32()))),
        Notes = ReadList(reader, each => each.ReadString()),
    });

    public static byte[] Encode(SurvivorInventory inventory) => Write(writer =>
    {
        writer.Write(inventory.Broker.Value);
        WriteMetadata(writer, inventory.Metadata);
        writer.Write(inventory.Replicas.Count);
        foreach ((PartitionId id, ReplicaPosition position) in inventory.Replicas)
        {
            WritePartition(writer, id);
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

        // Release 1.4.0 stops reading here.
        foreach (ReplicaPosition position in inventory.Replicas.Select(each => each.Value))
        {
            writer.Write(position.NextOffset?.Value ?? -1);
            writer.Write(position.IsIntact);
            writer.Write(position.IsTakenIn);
            WriteBrokers(writer, position.Voters.IsDefault ? [] : position.Voters);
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
            PartitionId id = ReadPartition(reader);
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
        foreach (PartitionId id in reader.BaseStream.Position < bytes.Length ? replicas.Keys.ToArray() : [])
        {
            replicas[id] = replicas[id] with
            {
                NextOffset = reader.ReadInt64() is >= 0 and long next ? new Offset(next) : null,
                IsIntact = reader.ReadBoolean(),
                IsTakenIn = reader.ReadBoolean(),
                Voters = ReadBrokers(reader) is { IsEmpty: false } voters ? voters : default,
            };
        }

        return new SurvivorInventory(broker, metadata, replicas) { Copy = copy };
    });

    private static void WriteMetadata(BinaryWriter writer, StoredMetadata metadata)
    {
        WriteBlock(writer, ImageCodec.Encode(metadata.Image));
        writer.Write(metadata.LastTerm);
        WriteBrokers(writer, metadata.Voters);
    }

    private static StoredMetadata ReadMetadata(BinaryReader reader) => new(
        ImageCodec.Decode(new ReadOnlySequence<byte>(ReadBlock(reader))),
        reader.ReadInt64(),
        ReadBrokers(reader));

    private static void WriteBrokers(BinaryWriter writer, ImmutableArray<BrokerId> brokers)
    {
        writer.Write(brokers.Length);
        foreach (BrokerId broker in brokers)
            writer.Write(broker.Value);
    }

    private static ImmutableArray<BrokerId> ReadBrokers(BinaryReader reader) =>
        ReadList(reader, each => new BrokerId(each.ReadInt32()));

    private static ImmutableArray<T> ReadList<T>(BinaryReader reader, Func<BinaryReader, T> read)
    {
        // The list grows with its items, so that a wrong count allocates nothing.
        List<T> items = [];
        for (int left = reader.ReadInt32(); left > 0; left--)
            items.Add(read(reader));
        return [.. items];
    }

    private static void WritePartition(BinaryWriter writer, PartitionId id)
    {
        writer.Write(id.Topic.Value.ToByteArray());
        writer.Write(id.Index);
    }

    private static PartitionId ReadPartition(BinaryReader reader) =>
        new(new TopicId(new Guid(reader.ReadBytes(GuidSize))), reader.ReadInt32());

    private static RecoveryRequest? ReadRequest(BinaryReader reader) =>
        ReadBlock(reader) is [_, ..] request ? DecodeRequest(request) : null;

    private static void WriteBlock(BinaryWriter writer, byte[] bytes)
    {
        writer.Write(bytes.Length);
        writer.Write(bytes);
    }

    private static byte[] ReadBlock(BinaryReader reader) =>
        reader.ReadInt32() is var length && length <= reader.BaseStream.Length
            ? reader.ReadBytes(length)
            : throw new EndOfStreamException();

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
