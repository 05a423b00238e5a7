using Broker.Model;
using Broker.Storage;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Restoring;

/// <summary>
/// Keeps the downloaded objects of compacted segments in a log's directory until all have arrived, because a log drops
/// its staged segments when it opens. They need no flush: each is checked before it is used.
/// </summary>
internal sealed class SegmentParts(IFileSystem files, string directory)
{
    private const string Suffix = ".download";

    /// <summary>Null unless it is here and intact.</summary>
    public byte[]? Find(BackupObject stored)
    {
        if (!files.FileExists(PathOf(stored)))
            return null;

        using IFile file = files.Open(PathOf(stored), FileMode.Open);
        byte[] bytes = new byte[stored.Length];
        return file.Read(bytes, 0) == bytes.Length && Crc32C.Compute(bytes) == stored.Checksum ? bytes : null;
    }

    public void Add(BackupObject stored, byte[] bytes)
    {
        using IFile file = files.Open(PathOf(stored), FileMode.OpenOrCreate);
        file.Write(bytes, 0);
    }

    /// <summary>Removes it, so that the segments take their space only once.</summary>
    public byte[] Take(BackupObject stored)
    {
        byte[] bytes = Find(stored) ?? throw new StorageException($"{PathOf(stored)} is corrupt. Check the disk.");
        files.DeleteFile(PathOf(stored));
        return bytes;
    }

    /// <summary>Deletes the parts of segments that a later backup point has replaced.</summary>
    public void Clear()
    {
        foreach (string name in files.ListFiles(directory).Where(each => Path.GetExtension(each) == Suffix))
            files.DeleteFile(Path.Combine(directory, name));
    }

    private string PathOf(BackupObject stored) => Path.Combine(directory, $"{stored.Id:N}-{stored.Position}{Suffix}");
}
