using System.Buffers.Binary;
using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Tiering.Backups;

/// <summary>The little-endian fields and the envelope that backup objects and peer calls are made of.</summary>
internal static class BinaryFields
{
    /// <summary>A point with packed objects. All else has version 1.</summary>
    public const int NewestVersion = 2;

    // Magic, the CRC-32C of all that follows, and the format version.
    private const int EnvelopeSize = 12;
    private const uint Magic = 0x4B414242; // "BBAK"

    public static byte[] Encode(Action<BinaryWriter> write)
    {
        var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        write(writer);
        return bytes.ToArray();
    }

    public static BinaryReader Reader(ReadOnlyMemory<byte> bytes) => new(new MemoryStream(bytes.ToArray()));

    public static byte[] Seal(Action<BinaryWriter> write) => Seal(1, write);

    public static byte[] Seal(int version, Action<BinaryWriter> write)
    {
        byte[] bytes = Encode(writer =>
        {
            writer.Write(Magic);
            writer.Write(0u);
            writer.Write(version);
            write(writer);
        });
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(4), Crc32C.Compute(bytes.AsSpan(8)));
        return bytes;
    }

    /// <summary>Null if the bytes are corrupt.</summary>
    /// <exception cref="BackupException">A newer version wrote them.</exception>
    public static BinaryReader? Unseal(byte[] bytes, string name)
    {
        if (bytes.Length < EnvelopeSize || BinaryPrimitives.ReadUInt32LittleEndian(bytes) != Magic
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(4)) != Crc32C.Compute(bytes.AsSpan(8)))
        {
            return null;
        }

        int version = BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(8));
        return version is >= 1 and <= NewestVersion
            ? new BinaryReader(new MemoryStream(bytes, EnvelopeSize, bytes.Length - EnvelopeSize))
            : throw new BackupException(
                $"{name} has format {version}, but up to {NewestVersion} is supported: upgrade.");
    }

    public static void WriteGuid(this BinaryWriter writer, Guid value) => writer.Write(value.ToByteArray());

    public static Guid ReadGuid(this BinaryReader reader) => new(reader.ReadBytes(16));

    public static void WriteTime(this BinaryWriter writer, DateTimeOffset time) =>
        writer.Write(time.ToUnixTimeMilliseconds());

    public static DateTimeOffset ReadTime(this BinaryReader reader) =>
        DateTimeOffset.FromUnixTimeMilliseconds(reader.ReadInt64());

    public static void WriteBlob(this BinaryWriter writer, byte[] bytes)
    {
        writer.Write7BitEncodedInt(bytes.Length);
        writer.Write(bytes);
    }

    public static byte[] ReadBlob(this BinaryReader reader) => reader.ReadBytes(reader.Read7BitEncodedInt());

    public static void WriteList<T>(this BinaryWriter writer, IEnumerable<T> items, Action<T> write)
    {
        T[] all = [.. items];
        writer.Write7BitEncodedInt(all.Length);
        Array.ForEach(all, write);
    }

    public static ImmutableArray<T> ReadList<T>(this BinaryReader reader, Func<T> read) =>
        [.. Enumerable.Range(0, reader.Read7BitEncodedInt()).Select(_ => read())];

    /// <summary>Whether fields follow that a later version appended. Earlier versions ignore them.</summary>
    public static bool HasMore(this BinaryReader reader) => reader.BaseStream.Position < reader.BaseStream.Length;

    public static void WriteSettings(this BinaryWriter writer, IReadOnlyDictionary<string, string> settings) =>
        writer.WriteList(settings.OrderBy(each => each.Key, StringComparer.Ordinal), each =>
        {
            writer.Write(each.Key);
            writer.Write(each.Value);
        });

    public static ImmutableSortedDictionary<string, string> ReadSettings(this BinaryReader reader) =>
        reader.ReadList(() => KeyValuePair.Create(reader.ReadString(), reader.ReadString()))
            .ToImmutableSortedDictionary(StringComparer.Ordinal);

    public static void WriteBrokers(this BinaryWriter writer, IEnumerable<BrokerId> brokers) =>
        writer.WriteList(brokers, broker => writer.Write(broker.Value));

    public static ImmutableArray<BrokerId> ReadBrokers(this BinaryReader reader) =>
        reader.ReadList(() => new BrokerId(reader.ReadInt32()));

    public static void WritePartitionId(this BinaryWriter writer, PartitionId id)
    {
        writer.WriteGuid(id.Topic.Value);
        writer.Write7BitEncodedInt(id.Index);
    }

    public static PartitionId ReadPartitionId(this BinaryReader reader) =>
        new(new TopicId(reader.ReadGuid()), reader.Read7BitEncodedInt());

    public static void WriteIndex(this BinaryWriter writer, LogIndex index) =>
        writer.Write7BitEncodedInt64(index.Value);

    public static LogIndex ReadIndex(this BinaryReader reader) => new(reader.Read7BitEncodedInt64());
}
