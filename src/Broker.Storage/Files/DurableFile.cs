namespace Broker.Storage;

/// <summary>Replaces a file atomically: writes a temporary file beside it, flushes that and renames it.</summary>
internal static class DurableFile
{
    public const string DraftSuffix = ".new";

    /// <summary>DISK. Durable on return.</summary>
    /// <exception cref="StorageFullException">The old file stays.</exception>
    public static void Replace(IFileSystem files, string path, params ReadOnlyMemory<byte>[] content)
    {
        WriteDraft(files, path, content);
        files.Rename(path + DraftSuffix, path);
        files.FlushDirectory(Path.GetDirectoryName(path)!);
    }

    /// <summary>DISK. Writes and flushes the temporary file, which the caller renames.</summary>
    /// <exception cref="StorageFullException">The attempt holds no disk space.</exception>
    public static void WriteDraft(IFileSystem files, string path, params ReadOnlyMemory<byte>[] content)
    {
        using IFile file = files.Open(path + DraftSuffix, FileMode.OpenOrCreate);
        file.SetLength(0);
        try
        {
            file.Write(content, 0);
        }
        catch (StorageFullException)
        {
            // The part that was written would hold the disk's last free bytes.
            file.SetLength(0);
            throw;
        }

        file.FlushWithMetadata();
    }
}
