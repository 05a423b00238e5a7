using System.Buffers.Binary;
using Broker.Model;

namespace Broker.Tiering.Objects;

/// <summary>
/// Ends an object's index and a manifest page, little-endian: u32 CRC-32C of the body before it, i32 length of that
/// body, i32 format, u32 magic.
/// </summary>
internal static class ObjectTrailer
{
    public const int Size = 16;

    private const int Format = 1;
    private const uint Magic = 0x4D455242; // "BREM"

    /// <summary>Returns the body that <paramref name="write"/> produces, followed by its trailer.</summary>
    public static byte[] Seal(Action<BinaryWriter> write, out uint checksum)
    {
        var bytes = new MemoryStream();
        using var into = new BinaryWriter(bytes);
        write(into);
        int length = (int)bytes.Length;
        checksum = Crc32C.Compute(bytes.GetBuffer().AsSpan(0, length));
        into.Write(checksum);
        into.Write(length);
        into.Write(Format);
        into.Write(Magic);
        return bytes.ToArray();
    }

    /// <summary>The checksum and the body's length, from bytes that end with a trailer.</summary>
    /// <exception cref="CorruptObjectException">There is no trailer of a known format.</exception>
    public static (uint Checksum, int Length) Read(string key, ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < Size || BinaryPrimitives.ReadUInt32LittleEndian(bytes[^4..]) != Magic)
            throw new CorruptObjectException(key, "it is truncated, or its trailer is invalid");
        if (BinaryPrimitives.ReadInt32LittleEndian(bytes[^8..]) is not Format and int format)
            throw new CorruptObjectException(key, $"it has format {format}, but this version reads only {Format}");

        return (
            BinaryPrimitives.ReadUInt32LittleEndian(bytes[^Size..]),
            BinaryPrimitives.ReadInt32LittleEndian(bytes[^12..]));
    }

    /// <summary>Verifies a body with its trailer against the manifest's checksum, and parses the body.</summary>
    /// <exception cref="CorruptObjectException">They do not match.</exception>
    public static T Open<T>(string key, ReadOnlySpan<byte> bytes, uint checksum, Func<BinaryReader, T> parse)
    {
        if (Read(key, bytes) != (checksum, bytes.Length - Size) || Crc32C.Compute(bytes[..^Size]) != checksum)
            throw new CorruptObjectException(key, "its index does not match the checksum in the manifest");

        using var from = new BinaryReader(new MemoryStream(bytes[..^Size].ToArray()));
        try
        {
            return parse(from);
        }
        catch (EndOfStreamException)
        {
            throw new CorruptObjectException(key, "its index is truncated");
        }
    }
}
