namespace Broker.Protocol.Input;

/// <summary>Reads configuration, keys and passwords, and refuses a file that is too large to be one.</summary>
internal static class SmallFile
{
    public const int MaxBytes = 4 << 20;

    /// <exception cref="IOException">The file is unreadable or too large.</exception>
    public static byte[] ReadBytes(string path)
    {
        using FileStream file = Open(path);
        return ReadBytes(file, path);
    }

    /// <inheritdoc cref="ReadBytes(string)"/>
    public static byte[] ReadBytes(Stream file, string path) => Read(file, MaxBytes) ?? throw new InputException(
        $"{path} exceeds {MaxBytes >> 20} MiB, the limit for this kind of file; check the path");

    /// <exception cref="IOException">The file is unreadable, too large, or not text.</exception>
    public static string ReadText(string path) => InputText.Decode(ReadBytes(path), path);

    /// <summary>Opens a user's file. For a directory, the runtime would only report that access is denied.</summary>
    public static FileStream Open(string path) =>
        Directory.Exists(path) ? throw new InputException($"{path} is a directory; name a file") : File.OpenRead(path);

    /// <summary>Null if the input is longer than the limit. A pipe or device has no length to check first.</summary>
    public static byte[]? Read(Stream input, int maxBytes)
    {
        using var content = new MemoryStream();
        byte[] buffer = new byte[16 << 10];
        for (int length; (length = input.Read(buffer)) > 0; content.Write(buffer, 0, length))
        {
            if (content.Length + length > maxBytes)
                return null;
        }

        return content.ToArray();
    }
}
