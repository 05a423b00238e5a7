using System.Buffers.Binary;
using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// The beginning of a <see cref="EntryKind.RemoteManifest"/> entry, little-endian: i32 format, i64 version, i64 start,
/// i64 end. Storage does not read the rest.
/// </summary>
/// <param name="Start">The first offset in remote storage.</param>
/// <param name="End">The first offset that is not uploaded.</param>
internal readonly record struct ManifestHeader(long Version, Offset Start, Offset End)
{
    public const int Size = sizeof(int) + (3 * sizeof(long));

    private const int Format = 1;

    /// <summary>Null if the payload is truncated or has an unknown format.</summary>
    public static ManifestHeader? Read(ReadOnlySpan<byte> payload) =>
        payload.Length < Size || BinaryPrimitives.ReadInt32LittleEndian(payload) != Format
            ? null
            : new ManifestHeader(
                BinaryPrimitives.ReadInt64LittleEndian(payload[4..]),
                new Offset(BinaryPrimitives.ReadInt64LittleEndian(payload[12..])),
                new Offset(BinaryPrimitives.ReadInt64LittleEndian(payload[20..])));

    public void Write(Span<byte> into)
    {
        BinaryPrimitives.WriteInt32LittleEndian(into, Format);
        BinaryPrimitives.WriteInt64LittleEndian(into[4..], Version);
        BinaryPrimitives.WriteInt64LittleEndian(into[12..], Start.Value);
        BinaryPrimitives.WriteInt64LittleEndian(into[20..], End.Value);
    }
}
