using Microsoft.Win32.SafeHandles;

namespace Broker.Chaos.Histories.Storage;

/// <summary>
/// Keeps the first blocks of a history in memory, and the others in a temporary file. The file has no name, so it
/// disappears with the last block that refers to it, or with the process. One writer at a time.
/// </summary>
internal sealed class BlockStore
{
    public const long MemoryBytes = 16 << 20;

    private SafeFileHandle? _file;
    private long _inMemory;
    private long _inFile;

    /// <summary>Returns a function that reads the block, on any thread.</summary>
    public Func<byte[]> Add(ReadOnlySpan<byte> block)
    {
        if (_inMemory >= MemoryBytes && TryWrite(block) is { } stored)
            return stored;

        _inMemory += block.Length;
        return InMemory(block.ToArray());
    }

    public static Func<byte[]> InMemory(byte[] block) => () => block;

    private static SafeFileHandle CreateFile()
    {
        string path = Path.GetTempFileName();
        FileOptions options = OperatingSystem.IsWindows() ? FileOptions.DeleteOnClose : FileOptions.None;
        SafeFileHandle file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.None, options);
        if (!OperatingSystem.IsWindows())
            File.Delete(path);
        return file;
    }

    private static byte[] Read(SafeFileHandle file, long position, int length)
    {
        byte[] block = GC.AllocateUninitializedArray<byte>(length);
        for (int done = 0; done < length;)
        {
            int count = RandomAccess.Read(file, block.AsSpan(done), position + done);
            done += count > 0 ? count : throw new EndOfStreamException("The history's temporary file was truncated.");
        }

        return block;
    }

    private Func<byte[]>? TryWrite(ReadOnlySpan<byte> block)
    {
        try
        {
            (SafeFileHandle file, long position, int length) = (_file ??= CreateFile(), _inFile, block.Length);
            RandomAccess.Write(file, block, position);
            _inFile += length;
            return () => Read(file, position, length);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // A full or read-only temporary directory costs memory, but must not cost the history.
            return null;
        }
    }
}
