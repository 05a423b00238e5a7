using Broker.Protocol.Input;

namespace Broker.Workflows.Deployment;

/// <summary>Replaces files so that a reader, such as a running broker, sees the old or the new content.</summary>
internal static class AtomicFile
{
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Null if the file does not exist.</summary>
    public static byte[]? Read(string path) => File.Exists(path) ? SmallFile.ReadBytes(path) : null;

    /// <summary>Whether the file exists with this content, which may be of any size.</summary>
    public static bool Has(string path, byte[] content)
    {
        using FileStream? file = File.Exists(path) ? File.OpenRead(path) : null;
        return file is not null && AreEqual(SmallFile.Read(file, content.Length), content);
    }

    public static bool AreEqual(byte[]? left, byte[]? right) =>
        left is not null && right is not null && left.AsSpan().SequenceEqual(right);

    /// <summary>Writes a file that only its owner can read. Returns false if it already has this content.</summary>
    public static bool Write(string path, byte[] content)
    {
        if (Has(path, content))
            return false;

        File.Move(Stage(path, content), path, overwrite: true);
        return true;
    }

    /// <summary>Flushes the content to a private, hidden file beside the path, and returns that file's path.</summary>
    public static string Stage(string path, byte[] content)
    {
        string staged = Path.Combine(Path.GetDirectoryName(path)!, $".{Path.GetFileName(path)}.new");
        File.Delete(staged);
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = Private;
        using var file = new FileStream(staged, options);
        file.Write(content);
        file.Flush(flushToDisk: true);
        return staged;
    }

    public static void CreatePrivateDirectory(string path) => _ = OperatingSystem.IsWindows()
        ? Directory.CreateDirectory(path)
        : Directory.CreateDirectory(path, Private | UnixFileMode.UserExecute);
}
