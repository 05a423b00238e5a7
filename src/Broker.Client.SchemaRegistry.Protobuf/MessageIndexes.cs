using Google.Protobuf.Reflection;

namespace Broker.Client.SchemaRegistry.Protobuf;

/// <summary>
/// The path to a message in its file, which follows the schema id: a count and the indexes, as zigzag varints. The
/// first message of a file is a single zero. Map entries are not counted, because .proto text does not declare them.
/// </summary>
internal static class MessageIndexes
{
    private const int MaxCount = 100;

    /// <summary>The encoded path of each message of a file, by full name.</summary>
    public static Dictionary<string, byte[]> Of(FileDescriptorProto file)
    {
        Dictionary<string, byte[]> paths = [];
        Add(file.MessageType, file.Package.Length == 0 ? "" : $"{file.Package}.", []);
        return paths;

        void Add(IEnumerable<DescriptorProto> messages, string prefix, int[] parent)
        {
            foreach ((int index, DescriptorProto message) in messages.Where(m => m.Options?.MapEntry != true).Index())
            {
                int[] path = [.. parent, index];
                paths[prefix + message.Name] = path is [0] ? [0] : [.. path.Prepend(path.Length).SelectMany(Varint)];
                Add(message.NestedType, $"{prefix}{message.Name}.", path);
            }
        }
    }

    /// <summary>The bytes that the path at the start of a payload takes.</summary>
    /// <exception cref="InvalidDataException">It is corrupt.</exception>
    public static int SizeIn(ReadOnlySpan<byte> payload)
    {
        int size = 0, count = ReadVarint(payload, ref size);
        if (count > MaxCount)
            throw Corrupt();
        for (; count > 0; count--)
            ReadVarint(payload, ref size);
        return size;
    }

    private static IEnumerable<byte> Varint(int value)
    {
        uint bits = (uint)value << 1;
        for (; bits >= 0x80; bits >>= 7)
            yield return (byte)(bits | 0x80);
        yield return (byte)bits;
    }

    private static int ReadVarint(ReadOnlySpan<byte> payload, ref int position)
    {
        int bits = 0;
        for (int shift = 0; shift < 28 && position < payload.Length; shift += 7)
        {
            byte next = payload[position++];
            bits |= (next & 0x7F) << shift;
            if (next < 0x80)
                return (bits & 1) == 0 ? bits >> 1 : throw Corrupt();
        }

        throw Corrupt();
    }

    private static InvalidDataException Corrupt() => new("the message indexes after the schema id are corrupt");
}
