using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using Broker.Model;
using MessagePack;

namespace Broker.Metadata;

/// <summary>Hashes an image through its snapshot encoding, so every field that a snapshot stores is covered.</summary>
internal static class ImageHash
{
    /// <summary>
    /// The feature level of release 1.0.0. Up to it, only the first <see cref="LayoutFields"/> fields of a snapshot are
    /// in use and hashed, so a cluster is audited during an upgrade. That release cannot run at a higher level.
    /// </summary>
    private const int LayoutLevel = 9;

    private const int LayoutFields = 13;

    /// <summary>Likewise, the fields that release 1.1.0 hashes at the next level.</summary>
    private const int NextLevelFields = 18;

    /// <summary>Likewise, the fields that release 1.2.0 hashes at level 11.</summary>
    private const int Level11Fields = 22;

    /// <summary>Likewise, the fields that release 1.3.0 hashes at level 12.</summary>
    private const int Level12Fields = 27;

    /// <summary>Likewise, the fields that release 1.4.0 hashes at level 13.</summary>
    private const int Level13Fields = 30;

    /// <summary>
    /// Identifies this build's snapshot layout; hashes are comparable only between equal layouts. It is the hash of a
    /// sample image, so it changes when a field is added to a broker, topic or partition.
    /// </summary>
    public static ulong Layout { get; } = Of(Sample());

    public static ulong Of(ClusterImage image)
    {
        // A broker that ran release 1.4.0 after a recovery has dropped the gaps, and is not corrupt for that.
        var reader = new MessagePackReader(ImageCodec.Encode(image with { OffsetGaps = image.OffsetGaps.Clear() }));
        int fields = reader.ReadArrayHeader();
        int hashed = image.Level switch
        {
            <= LayoutLevel => LayoutFields,
            LayoutLevel + 1 => NextLevelFields,
            LayoutLevel + 2 => Level11Fields,
            LayoutLevel + 3 => Level12Fields,
            LayoutLevel + 4 => Level13Fields,
            _ => fields,
        };
        return HashOfNext(ref reader, hashed, asArray: true);
    }

    private static ulong HashOfNext(ref MessagePackReader reader, int values, bool asArray = false)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(bytes);
        if (asArray)
            writer.WriteArrayHeader(values);
        for (int left = values; left > 0; left--)
            left += Normalize(ref reader, ref writer);
        writer.Flush();
        return BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(bytes.WrittenSpan));
    }

    // Copies one value or array header, and returns the number of elements that follow. A map's order and the choice
    // between nil and empty depend on whether an image was replayed or loaded from a snapshot, so neither is kept.
    private static int Normalize(ref MessagePackReader reader, ref MessagePackWriter writer)
    {
        switch (reader.NextMessagePackType)
        {
            case MessagePackType.Nil or MessagePackType.Array:
                int elements = reader.TryReadNil() ? 0 : reader.ReadArrayHeader();
                writer.WriteArrayHeader(elements);
                return elements;
            case MessagePackType.Map:
                ulong[] pairs = new ulong[reader.ReadMapHeader()];
                for (int i = 0; i < pairs.Length; i++)
                    pairs[i] = HashOfNext(ref reader, values: 2);
                writer.WriteArrayHeader(pairs.Length);
                foreach (ulong pair in pairs.Order())
                    writer.Write(pair);
                return 0;
            default:
                writer.WriteRaw(reader.ReadRaw());
                return 0;
        }
    }

    private static ClusterImage Sample()
    {
        (BrokerId first, BrokerId second) = (new(1), new(2));
        var address = new HostAndPort("sample", 1);
        var partition = new PartitionImage([first], first, Term.Zero, [first], 1);
        var topic = new TopicImage(
            default,
            "sample",
            PartitionTable.Of([ReplicaMoves.Begin(partition, [second], 2)]),
            ClusterImage.Empty.ConfigsOf(first));
        var broker = new BrokerRegistered(first, default, default, address, [new("sample", address)], null, 1, 1);
        return ClusterImage.Empty.WithTopics([topic]) with
        {
            Level = LayoutLevel,
            Brokers = ClusterImage.Empty.Brokers.Add(first, new BrokerRegistration(broker, 1, false)),
            DeletedTopics = ClusterImage.Empty.DeletedTopics.Add(default, 1),
        };
    }
}
