using System.Buffers.Binary;
using Broker.Model;
using Broker.Storage;

namespace Broker.Server.Controller.Copies;

/// <summary>The first sector of an <see cref="ImageCopyFile"/>, which is overwritten in place.</summary>
internal sealed record ImageCopyHeader(ClusterId Cluster, Incarnation Incarnation)
{
    public const int Size = 512;

    // After the format version and the CRC-32C.
    private const int ContentStart = 8;
    private const int ContentLength = 64;

    /// <summary>The broker may have acted on the image at this index, so it must never use an older one.</summary>
    public long MinIndex { get; init; }

    /// <summary>When the image was last known to be current, in Unix milliseconds.</summary>
    public long ConfirmedAt { get; init; }

    /// <summary>The producer ids that belong to this directory, and that no process has taken yet.</summary>
    public ProducerIdRange ProducerIds { get; init; }

    /// <summary>Null if the bytes are corrupt.</summary>
    /// <exception cref="StorageException">A newer release wrote them.</exception>
    public static ImageCopyHeader? Decode(ReadOnlySpan<byte> bytes, string path)
    {
        if (bytes.Length < Size)
            return null;

        ReadOnlySpan<byte> content = bytes.Slice(ContentStart, ContentLength);
        int version = BinaryPrimitives.ReadInt32LittleEndian(bytes);
        if (!FormatVersion.IsWhole(version, BinaryPrimitives.ReadUInt32LittleEndian(bytes[4..]), content, path))
            return null;

        return new ImageCopyHeader(new(new Guid(content[..16])), new(new Guid(content[16..32])))
        {
            MinIndex = BinaryPrimitives.ReadInt64LittleEndian(content[32..]),
            ConfirmedAt = BinaryPrimitives.ReadInt64LittleEndian(content[40..]),
            ProducerIds = new(
                BinaryPrimitives.ReadInt64LittleEndian(content[48..]),
                BinaryPrimitives.ReadInt64LittleEndian(content[56..])),
        };
    }

    public byte[] Encode()
    {
        byte[] bytes = new byte[Size];
        Span<byte> content = bytes.AsSpan(ContentStart, ContentLength);
        Cluster.Value.TryWriteBytes(content);
        Incarnation.Value.TryWriteBytes(content[16..]);
        BinaryPrimitives.WriteInt64LittleEndian(content[32..], MinIndex);
        BinaryPrimitives.WriteInt64LittleEndian(content[40..], ConfirmedAt);
        BinaryPrimitives.WriteInt64LittleEndian(content[48..], ProducerIds.First);
        BinaryPrimitives.WriteInt64LittleEndian(content[56..], ProducerIds.Count);
        BinaryPrimitives.WriteInt32LittleEndian(bytes, FormatVersion.First);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(4), Crc32C.Compute(content));
        return bytes;
    }
}

internal readonly record struct ProducerIdRange(long First, long Count);
