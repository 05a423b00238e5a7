using Broker.Storage;

namespace Broker.MetadataQuorum;

/// <summary>Reads and overwrites small files in one piece.</summary>
internal static class WholeFile
{
    /// <summary>Returns null if the file is missing.</summary>
    public static byte[]? Read(IFileSystem files, string path)
    {
        if (!files.FileExists(path))
            return null;

        using IFile file = files.Open(path, FileMode.Open);
        byte[] bytes = new byte[file.Length];
        return bytes[..file.Read(bytes, 0)];
    }

    /// <summary>Writes in place, which needs no free disk space and is atomic within one sector.</summary>
    public static void Overwrite(IFileSystem files, string path, ReadOnlySpan<byte> bytes, bool flush = true)
    {
        using IFile file = files.Open(path, FileMode.OpenOrCreate);
        file.Write(bytes, 0);
        if (flush)
            file.Flush();
    }
}
