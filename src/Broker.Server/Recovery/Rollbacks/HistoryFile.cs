using System.Buffers.Binary;
using Broker.Model;
using Broker.Storage;

namespace Broker.Server.Recovery.Rollbacks;

/// <summary>
/// Stores a <see cref="HistoryTable"/> in history.0 and history.1. They are overwritten in place and in turn, so a full
/// disk, a torn write or one corrupt file never makes the directory look older. One thread at a time.
/// </summary>
internal sealed class HistoryFile(IFileSystem files, string root)
{
    // Format version, CRC-32C and length.
    private const int HeaderSize = 12;
    private const int BlockSize = 1024;

    /// <summary>The copy to write first. The other one is intact and durable, if any is.</summary>
    private int _next;
    private bool _areNamesDurable;

    /// <summary>The result is durable, even if its writer was killed before the flush.</summary>
    public HistoryTable Read()
    {
        for (int copy = 0; copy < 2; copy++)
        {
            if (!files.FileExists(PathOf(copy)))
                continue;

            using IFile file = files.Open(PathOf(copy), FileMode.Open);
            byte[] bytes = new byte[file.Length];
            if (file.Read(bytes, 0) <= HeaderSize || Decode(bytes, PathOf(copy)) is not { } table)
                continue;

            try
            {
                // After a failed flush, the page cache holds bytes that no later flush writes.
                file.Write(bytes, 0);
            }
            catch (StorageFullException)
            {
                // A copy-on-write file system. The broker must still start.
            }

            file.Flush();
            _next = 1 - copy;
            return table;
        }

        return HistoryTable.Empty;
    }

    /// <summary>Durable on return.</summary>
    public void Write(HistoryTable table)
    {
        byte[] content = table.Encode();
        byte[] bytes = new byte[(HeaderSize + content.Length + BlockSize - 1) / BlockSize * BlockSize];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, FormatVersion.First);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(4), Crc32C.Compute(content));
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(8), content.Length);
        content.CopyTo(bytes, HeaderSize);
        for (int written = 0; written < 2; written++)
        {
            using IFile file = files.Open(PathOf(_next), FileMode.OpenOrCreate);
            file.Write(bytes, 0);
            file.Flush();
            if (!_areNamesDurable)
                files.FlushDirectory(root);
            _next = 1 - _next;
        }

        _areNamesDurable = true;
    }

    private static HistoryTable? Decode(byte[] bytes, string path)
    {
        int length = BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(8));
        bool isIntact = length > 0 && length <= bytes.Length - HeaderSize && FormatVersion.IsWhole(
            BinaryPrimitives.ReadInt32LittleEndian(bytes),
            BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(4)),
            bytes.AsSpan(HeaderSize, length),
            path);
        return isIntact ? HistoryTable.Decode(bytes.AsMemory(HeaderSize, length)) : null;
    }

    private string PathOf(int copy) => Path.Combine(root, copy == 0 ? "history.0" : "history.1");
}
