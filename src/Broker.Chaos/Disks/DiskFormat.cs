namespace Broker.Chaos.Disks;

/// <summary>The file system and the size of a <see cref="LoopDisk"/>.</summary>
/// <param name="FileSystem"><c>ext4</c> or <c>xfs</c>.</param>
internal sealed record DiskFormat(string FileSystem = DiskFormat.Ext4, int Mebibytes = 1024)
{
    public const string Ext4 = "ext4";
}
