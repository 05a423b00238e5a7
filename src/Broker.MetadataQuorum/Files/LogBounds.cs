using System.Buffers.Binary;

namespace Broker.MetadataQuorum;

/// <summary>The content of DotNext's <c>checkpoint</c> file: version 1, commit index, last index.</summary>
internal readonly record struct LogBounds(long Committed, long Last)
{
    public const string FileName = "checkpoint";

    private const uint Version = 1;
    private const int Size = sizeof(uint) + (2 * sizeof(long));

    /// <summary>Returns null if the bytes are malformed. The file has no checksum.</summary>
    public static LogBounds? Decode(ReadOnlySpan<byte> bytes) =>
        bytes.Length == Size && BinaryPrimitives.ReadUInt32LittleEndian(bytes) == Version
            ? new LogBounds(
                BinaryPrimitives.ReadInt64LittleEndian(bytes[4..]), BinaryPrimitives.ReadInt64LittleEndian(bytes[12..]))
            : null;

    public byte[] Encode()
    {
        byte[] bytes = new byte[Size];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Version);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(4), Committed);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(12), Last);
        return bytes;
    }
}
