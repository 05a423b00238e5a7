using System.Buffers.Binary;
using Broker.Model;
using Broker.Storage;

namespace Broker.MetadataQuorum;

/// <summary>
/// A small file that is replaced atomically: magic, format version, CRC-32C of the content, length, content. A crash
/// leaves either the old or the new content.
/// </summary>
internal static class SealedFile
{
    private const uint Magic = 0x514D_4B42;
    private const int HeaderSize = 16;

    public static void Replace(IFileSystem files, string path, ReadOnlySpan<byte> content)
    {
        byte[] bytes = new byte[HeaderSize + content.Length];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Magic);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(4), FormatVersion.First);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(8), Crc32C.Compute(content));
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(12), content.Length);
        content.CopyTo(bytes.AsSpan(HeaderSize));
        DurableFile.Replace(files, path, bytes);
    }

    /// <summary>Null if there is no such file.</summary>
    /// <exception cref="MetadataLogDamagedException">The file is corrupt.</exception>
    /// <exception cref="StorageException">A newer broker wrote it.</exception>
    public static byte[]? Read(IFileSystem files, string path)
    {
        if (!files.FileExists(path))
        {
            return null;
        }

        using IFile file = files.Open(path, FileMode.Open);
        byte[] bytes = new byte[file.Length];
        bool whole = file.Read(bytes, 0) == bytes.Length && bytes.Length >= HeaderSize
            && BinaryPrimitives.ReadUInt32LittleEndian(bytes) == Magic
            && BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(12)) == bytes.Length - HeaderSize
            && FormatVersion.IsWhole(
                BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(4)),
                BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(8)),
                bytes.AsSpan(HeaderSize),
                path);
        return whole
            ? bytes[HeaderSize..]
            : throw new MetadataLogDamagedException($"{path} is corrupt: its checksum does not match");
    }
}
