using System.Buffers.Binary;
using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// Distinguishes a file of a newer broker, which must not be modified, from one whose version field is corrupt. The
/// checksum of version 1 does not cover the version. The checksum of every later version must start with it.
/// </summary>
internal static class FormatVersion
{
    public const int First = 1;

    /// <summary>The checksum for versions after the first.</summary>
    public static uint ChecksumOf(int version, ReadOnlySpan<byte> content)
    {
        Span<byte> bytes = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, version);
        return Crc32C.Append(Crc32C.Compute(bytes), content);
    }

    /// <summary>True if the content is intact and its version is supported; false if it is corrupt.</summary>
    /// <exception cref="StorageException">A newer broker wrote it.</exception>
    public static bool IsWhole(
        int version, uint checksum, ReadOnlySpan<byte> content, string what, int newest = First)
    {
        if (checksum == Crc32C.Compute(content))
            return version == First;
        if (version <= First || checksum != ChecksumOf(version, content))
            return false;
        return version <= newest
            ? true
            : throw new StorageException(
                $"{what} has format version {version}; this broker supports version {newest}: upgrade to the release "
                + "that wrote it, or a later one");
    }
}
