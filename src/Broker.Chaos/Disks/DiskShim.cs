using System.Buffers.Binary;
using Broker.Chaos.Clusters;
using Microsoft.Win32.SafeHandles;

namespace Broker.Chaos.Disks;

[Flags]
internal enum DiskCalls
{
    None = 0,
    Flush = 1,
    Write = 2,
    Read = 4,
}

/// <summary>
/// Slows or blocks the disk calls of one process, through a preloaded library and a file that both have open. Needs a C
/// compiler, and no privileges.
/// </summary>
/// <param name="directory">Calls can be blocked on the files below it. The shared file is created next to it.</param>
internal sealed class DiskShim(string directory)
{
    // struct orders in disk-faults.c.
    private const int Size = 16;
    private const int DelayAt = 0;
    private const int DelayedAt = 4;
    private const int HungCallsAt = 8;
    private const int BlockedAt = 12;

    private readonly string _file = $"{directory}.disk";

    /// <summary>The library's environment variables.</summary>
    public string[] Variables => [$"CHAOS_DISK={_file}", $"CHAOS_DISK_ROOT={directory}"];

    /// <summary>The number of flushes delayed so far.</summary>
    public int Delayed => Read(DelayedAt);

    /// <summary>The number of calls blocked so far.</summary>
    public int Blocked => Read(BlockedAt);

    /// <summary>Builds the library, once for all processes.</summary>
    public static async Task BuildAsync(string library)
    {
        using Stream source = typeof(DiskShim).Assembly.GetManifestResourceStream("disk-faults.c")!;
        using StreamReader reader = new(source);
        await Tool.RunAsync(
            "gcc", ["-shared", "-fPIC", "-O2", "-x", "c", "-", "-o", library], await reader.ReadToEndAsync());
    }

    /// <summary>Call before the process starts.</summary>
    public void Prepare()
    {
        Directory.CreateDirectory(directory);
        File.WriteAllBytes(_file, new byte[Size]);
    }

    public void DelayFlushes(int milliseconds) => Write(DelayAt, milliseconds);

    /// <summary>Blocks these calls, and releases all others.</summary>
    public void Hang(DiskCalls calls) => Write(HungCallsAt, (int)calls);

    private int Read(int position)
    {
        Span<byte> bytes = stackalloc byte[sizeof(int)];
        using SafeFileHandle orders = File.OpenHandle(_file, share: FileShare.ReadWrite);
        RandomAccess.Read(orders, bytes, position);
        return BinaryPrimitives.ReadInt32LittleEndian(bytes);
    }

    private void Write(int position, int value)
    {
        Span<byte> bytes = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, value);
        using SafeFileHandle orders = File.OpenHandle(_file, access: FileAccess.Write, share: FileShare.ReadWrite);
        RandomAccess.Write(orders, bytes, position);
    }
}
