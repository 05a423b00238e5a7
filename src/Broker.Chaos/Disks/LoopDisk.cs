using System.ComponentModel;
using System.Runtime.InteropServices;
using Broker.Chaos.Clusters;
using Microsoft.Win32.SafeHandles;

namespace Broker.Chaos.Disks;

/// <summary>
/// A file system of its own in an image file, which can lose power and fill up. Needs root. It is unmounted when the
/// sandbox ends.
/// </summary>
internal sealed partial class LoopDisk
{
    private const int SmallestPiece = 4096;

    // _IOR('X', 125, u32), the same request for ext4, xfs and f2fs; 2 is "do not even write the journal out".
    private const ulong Shutdown = 0x8004587D;
    private const uint WithoutLogFlush = 2;

    private static readonly TimeSpan ReleaseLimit = TimeSpan.FromSeconds(30);

    private readonly string _path;
    private readonly string _image;
    private readonly DiskFormat _format;

    private LoopDisk(string path, DiskFormat format) => (_path, _image, _format) = (path, $"{path}.img", format);

    private string Ballast => Path.Combine(_path, "ballast");

    /// <param name="path">Where it is mounted; the image lies beside it.</param>
    public static async Task<LoopDisk> CreateAsync(string path, DiskFormat format)
    {
        LoopDisk disk = new(path, format);
        Directory.CreateDirectory(path);
        await using (FileStream image = File.Create(disk._image))
        {
            image.SetLength((long)format.Mebibytes << 20);
        }

        // No blocks are kept back for root, which the brokers run as: a full disk is full for them.
        string[] options = format.FileSystem == DiskFormat.Ext4 ? ["-F", "-m", "0"] : ["-f"];
        await Tool.RunAsync($"mkfs.{format.FileSystem}", ["-q", .. options, disk._image]);
        await disk.MountAsync();
        return disk;
    }

    /// <summary>Discards what was not flushed, and mounts the disk again. Its users must have exited.</summary>
    public async Task LosePowerAsync()
    {
        CutPower();
        await RestorePowerAsync();
    }

    /// <summary>From now on, nothing reaches the disk.</summary>
    public void CutPower()
    {
        using SafeFileHandle any =
            File.OpenHandle(Path.Combine(_path, "power"), FileMode.OpenOrCreate, FileAccess.Write);
        uint how = WithoutLogFlush;
        if (Control(any, Shutdown, ref how) != 0)
        {
            throw new ClusterException(
                $"cannot simulate power loss on {_image}: {new Win32Exception(Marshal.GetLastPInvokeError()).Message}");
        }
    }

    /// <summary>Drops the page cache by mounting the disk again. Its users must have exited.</summary>
    public async Task RestorePowerAsync()
    {
        await UnmountAsync();
        await MountAsync();
    }

    public async Task UnmountAsync()
    {
        // The kernel may close the files of a process that was killed a moment after it is gone.
        await Deadline.UntilAsync(
            $"{_path} to be unmounted",
            ReleaseLimit,
            async () => (await Tool.TryAsync("umount", [_path])).Code == 0,
            CancellationToken.None);

        // Mount namespaces of processes that were killed end a moment after them, and have it mounted until then.
        await Deadline.UntilAsync(
            $"{_image} to be detached",
            ReleaseLimit,
            async () => (await Tool.RunAsync("losetup", ["--associated", _image])).Trim().Length == 0,
            CancellationToken.None);
    }

    /// <summary>Takes every block that is left.</summary>
    public void Fill()
    {
        Directory.CreateDirectory(Ballast);
        long piece = new DriveInfo(_path).AvailableFreeSpace;
        for (int number = 0; piece >= SmallestPiece; number++)
        {
            try
            {
                FileStreamOptions taken = new()
                {
                    Mode = FileMode.Create,
                    Access = FileAccess.Write,
                    PreallocationSize = piece,
                };
                using FileStream file = new(Path.Combine(Ballast, $"{number}"), taken);
            }
            catch (IOException)
            {
                piece /= 2;
            }
        }
    }

    public void Empty()
    {
        if (Directory.Exists(Ballast))
        {
            Directory.Delete(Ballast, recursive: true);
        }
    }

    // A journal that is written once in five minutes hides nothing that was not flushed.
    private Task MountAsync() => Tool.RunAsync(
        "mount",
        [
            "-t", _format.FileSystem, "-o", _format.FileSystem == DiskFormat.Ext4 ? "loop,commit=300" : "loop", _image,
            _path,
        ]);

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Control(SafeFileHandle file, ulong request, ref uint argument);
}
