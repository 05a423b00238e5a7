using Broker.Simulation.Disks;
using Broker.Storage;

namespace Broker.Simulation.Tests.Worlds.Corruption;

/// <summary>The ways in which the tests corrupt one file.</summary>
internal static class FileFault
{
    public static IReadOnlyList<string> Kinds { get; } =
        ["emptied", "truncated", "zeroed", "first byte flipped", "middle flipped", "last byte flipped", "missing"];

    public static void Apply(SimulatedFileSystem disk, string path, string kind)
    {
        byte[] bytes = disk.Contents(path);

        // Preallocated files are hit in the part that is in use.
        int used = bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
        switch (kind)
        {
            case "emptied" or "truncated":
                disk.CutOff(path, kind == "emptied" ? 0 : used / 2);
                break;
            case "zeroed":
                Write(disk, path, new byte[bytes.Length], 0);
                break;
            case "first byte flipped":
                disk.FlipBit(path, 0, 1);
                break;
            case "middle flipped":
                disk.FlipBit(path, used / 2, 1);
                break;
            case "last byte flipped":
                disk.FlipBit(path, used - 1, 1);
                break;
            case "missing":
                disk.Lose(path);
                break;
            case "torn write":
                Write(disk, path, bytes.AsSpan(^100), bytes.Length);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(kind), kind, "unknown fault");
        }
    }

    private static void Write(SimulatedFileSystem disk, string path, ReadOnlySpan<byte> bytes, long position)
    {
        using IFile file = disk.Open(path, FileMode.Open);
        file.Write(bytes, position);
        file.Flush();
    }
}
