using System.Buffers.Binary;
using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// The newest checkpoint of a log's state machine: bytes that are opaque to Storage, with their index and term. It is
/// replaced atomically, by writing a temporary file, flushing it and renaming it.
/// </summary>
internal sealed class CheckpointFile(IFileSystem fileSystem, string directory)
{
    public const string Name = "checkpoint";

    private const uint Magic = 0x54504B42; // "BKPT"
    private const int HeaderSize = 40;

    private string FilePath => Path.Combine(directory, Name);

    private string LossAcceptedPath => FilePath + ".loss-accepted";

    /// <summary>Whether a recovery has given up the missing checkpoint, and none was written since.</summary>
    public bool IsLossAccepted() => fileSystem.FileExists(LossAcceptedPath);

    public void AcceptLoss()
    {
        fileSystem.Open(LossAcceptedPath, FileMode.OpenOrCreate).Dispose();
        fileSystem.FlushDirectory(directory);
    }

    public void Write(LogIndex index, Term term, ReadOnlySpan<byte> state)
    {
        byte[] bytes = new byte[HeaderSize + state.Length];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Magic);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(4), FormatVersion.First);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(16), index.Value);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(24), term.Value);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(28), state.Length);
        state.CopyTo(bytes.AsSpan(HeaderSize));
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(8), Crc32C.Compute(bytes.AsSpan(12)));

        DurableFile.WriteDraft(fileSystem, FilePath, bytes);
        fileSystem.Rename(FilePath + DurableFile.DraftSuffix, FilePath);
        if (IsLossAccepted())
            fileSystem.DeleteFile(LossAcceptedPath);
        fileSystem.FlushDirectory(directory);
    }

    /// <summary>Null if the checkpoint is missing or corrupt; the log is then replayed from its start.</summary>
    /// <param name="fromDisk">Bypasses the page cache, which can hide corruption on the disk.</param>
    public LogCheckpoint? Read(out bool isDamaged, bool fromDisk = false)
    {
        isDamaged = false;
        if (!fileSystem.FileExists(FilePath))
            return null;
        using IFile file = fileSystem.Open(FilePath, FileMode.Open);
        byte[] bytes = new byte[file.Length];
        if (fromDisk)
            file.DropCacheBehind(0, bytes.Length);
        isDamaged = file.Read(bytes, 0) < bytes.Length || bytes.Length < HeaderSize
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes) != Magic
            || !FormatVersion.IsWhole(
                BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(4)),
                BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(8)),
                bytes.AsSpan(12),
                FilePath)
            || BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(28)) != bytes.Length - HeaderSize;
        if (isDamaged)
            return null;
        return new LogCheckpoint(
            new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(16))),
            new Term(BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(24))),
            bytes.AsMemory(HeaderSize));
    }
}
