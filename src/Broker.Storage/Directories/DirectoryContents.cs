namespace Broker.Storage;

/// <summary>
/// Deletes and copies directories that may be links or mount points. Those stay in place, so that the operator's layout
/// survives, and only the broker's own entries in them are touched: the volume may hold other data.
/// </summary>
internal static class DirectoryContents
{
    /// <summary>Deletes a directory, or durably empties it if it is a link or a mount point.</summary>
    public static void Delete(IFileSystem files, string path)
    {
        if (!files.IsLinkOrMount(path))
        {
            files.DeleteDirectory(path);
            return;
        }

        // In ordinal order the metadata log's checkpoint goes first, so an interrupted deletion leaves no valid log.
        foreach (string name in OwnEntries(files, path))
        {
            string entry = Path.Combine(path, name);
            if (files.DirectoryExists(entry))
                files.DeleteDirectory(entry);
            else
                files.DeleteFile(entry);
            files.FlushDirectory(path);
        }
    }

    /// <summary>Whether a directory is missing, or in the state that <see cref="Delete"/> leaves.</summary>
    public static bool IsDeleted(IFileSystem files, string path) =>
        !files.DirectoryExists(path) || (files.IsLinkOrMount(path) && OwnEntries(files, path).Length == 0);

    /// <summary>Copies durably into a new directory, which a failure removes again.</summary>
    internal static void Copy(IFileSystem files, string from, string to)
    {
        KeptDirectories.Make(files, to);
        try
        {
            foreach (string name in OwnEntries(files, from))
            {
                if (files.DirectoryExists(Path.Combine(from, name)))
                    Copy(files, Path.Combine(from, name), Path.Combine(to, name));
                else
                    CopyFile(files, Path.Combine(from, name), Path.Combine(to, name));
            }
        }
        catch (StorageException failure) when (failure is not FlushFailedException)
        {
            files.DeleteDirectory(to);
            throw;
        }

        files.FlushDirectory(to);
    }

    /// <summary>The copy's name is durable after a flush of its directory.</summary>
    internal static void CopyFile(IFileSystem files, string from, string to)
    {
        using IFile source = files.Open(from, FileMode.Open);
        using IFile copy = files.Open(to, FileMode.CreateNew);
        byte[] piece = new byte[1 << 20];
        long at = 0;
        for (int read; (read = source.Read(piece, at)) > 0; at += read)
            copy.Write(piece.AsSpan(0, read), at);
        copy.FlushWithMetadata();
    }

    /// <summary>Files, then directories.</summary>
    internal static string[] OwnEntries(IFileSystem files, string path)
    {
        string[] all = [.. files.ListFiles(path), .. files.ListDirectories(path)];
        return files.IsLinkOrMount(path) ? Array.FindAll(all, name => IsOwn(Path.GetFileName(path), name)) : all;
    }

    private static bool IsOwn(string directory, string name) => directory switch
    {
        "journal" => Path.GetExtension(name) == ".wal",
        "votes" => name is "journal.0" or "journal.1" or "progress",
        "metadata" => name.StartsWith("snapshot-", StringComparison.Ordinal)
            || name.Replace(".new", "", StringComparison.Ordinal)
                is "checkpoint" or "state" or "promises" or "voters" or "data" or "metadata",
        _ => name is not ("lost+found" or DataDirectory.StrayName),
    };
}
