namespace Broker.Server.Services;

/// <summary>The file system that holds the data directory.</summary>
/// <param name="TotalBytes">The total capacity, including space that other programs use.</param>
/// <param name="UsableBytes">The free space that records may use, which excludes the reserve.</param>
internal readonly record struct DiskSpace(long TotalBytes, long UsableBytes);
