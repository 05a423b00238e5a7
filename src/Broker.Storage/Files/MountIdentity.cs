using System.Globalization;

namespace Broker.Storage;

/// <summary>
/// Identifies the page cache of a mounted file system within one boot. A volume that is detached and attached again
/// loses its unflushed writes, and often returns with the same device number and the same ordinary mount id.
/// </summary>
internal static class MountIdentity
{
    private static readonly string[] Drivers = ["ext4", "xfs", "f2fs"];

    /// <summary>A value that changes whenever the path's file system is mounted again; null if there is none.</summary>
    public static string? Of(string path)
    {
        if (HostPlatform.UsesPortableIo)
            return null;

        // A mount id also changes with a new bind mount, as in a restarted container, which loses nothing.
        return OfSuperblock(Libc.Describe(path).Device)
            ?? Libc.UniqueMountIdOf(path)?.ToString(CultureInfo.InvariantCulture);
    }

    // These drivers create a sysfs directory at the first mount of a device, and remove it after the last unmount.
    // The next directory gets another inode number, except on old kernels, which reuse the lowest free one.
    private static string? OfSuperblock(ulong device)
    {
        if (Environment.OSVersion.Version < new Version(5, 5))
            return null;

        try
        {
            string link = string.Create(CultureInfo.InvariantCulture, $"/sys/dev/block/{(uint)device}:{device >> 32}");
            string name = Path.GetFileName(PosixFileSystem.TargetOf(link));
            return Drivers.Select(driver => Libc.InodeOf($"/sys/fs/{driver}/{name}")).Max() is { } inode
                ? string.Create(CultureInfo.InvariantCulture, $"{name}:{inode}")
                : null;
        }
        catch (Exception error) when (PosixErrors.IsIo(error))
        {
            return null;
        }
    }
}
