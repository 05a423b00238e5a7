using Broker.Storage;

namespace Broker.Server.Configuration;

/// <summary>
/// The heap and file descriptors available to a broker, and the share that each use gets. The shares leave headroom:
/// a pooled buffer can be twice as large as requested, and the garbage collector needs free space.
/// </summary>
/// <param name="HeapBytes">The limit of the managed heap, which is 75% of a container's memory limit.</param>
/// <param name="Descriptors">The limit on open files and sockets.</param>
public sealed record ResourceLimits(long HeapBytes, int Descriptors)
{
    /// <summary>Every budget keeps its nominal default.</summary>
    public static readonly ResourceLimits Unlimited = new(long.MaxValue, int.MaxValue);

    private const int MiB = 1 << 20;

    /// <summary>The runtime keeps two descriptors for each assembly that it loads.</summary>
    private const int RuntimeDescriptors = 320;

    /// <summary>Every broker version accepts peer frames of 64 MiB, and a batch travels in one frame.</summary>
    private const int MaxReplicatedBatchBytes = (64 * MiB) - (128 << 10);

    internal int MaxBatchBytes => Share(24, MaxReplicatedBatchBytes);

    internal int DecompressionBytes => Share(48, 256 * MiB);

    /// <summary>For requests forwarded to a new leader. Each is copied several times, on both brokers.</summary>
    internal int ForwardingBytes => Share(96, MaxReplicatedBatchBytes);

    /// <summary>For the writes in flight on one routing lane, and as much for its undecoded responses.</summary>
    internal int LaneBytes => Share(96, 32 * MiB);

    internal int BufferPoolBytes => Share(16, 256 * MiB);

    /// <summary>For decoded requests and for responses, apart from their records.</summary>
    internal int MessageBytes => Share(8, int.MaxValue);

    /// <summary>Partitions in all fetch sessions: 1/32 of the heap at about 256 bytes each.</summary>
    internal int FetchSessionPartitions => (int)Math.Min(HeapBytes / 32 / 256, int.MaxValue);

    /// <summary>Token buckets of client quotas: 1/32 of the heap at up to 1,200 bytes each.</summary>
    internal long QuotaBuckets => HeapBytes / 32 / 1200;

    internal int LogFiles => UsableDescriptors / 4;

    internal int HttpConnections => Math.Min(UsableDescriptors / 16, Share(1, 1024 * MiB) / MiB);

    /// <summary>For waiting HTTP requests. With the API on, it lowers the default max.connections.</summary>
    internal int HttpWaitingConnections =>
        (int)Math.Clamp(Math.Min(HeapBytes / (64 << 10), (UsableDescriptors - 4096L) * 3 / 8), 0, 16_384);

    internal int PeerHandshakes => Math.Min(UsableDescriptors / 16, 256);

    /// <summary>An eighth stays in reserve for peer connections, the metadata log and short-lived files.</summary>
    internal int ClientConnections =>
        UsableDescriptors - LogFiles - HttpConnections - PeerHandshakes - (UsableDescriptors / 8);

    private int UsableDescriptors => Math.Max(Descriptors - RuntimeDescriptors, 32);

    /// <summary>Reads the limits of the current process.</summary>
    public static ResourceLimits OfProcess() => new(
        GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, PosixFileSystem.ReadDescriptorLimit() ?? int.MaxValue);

    /// <summary>A configured max.connections takes precedence over <see cref="HttpWaitingConnections"/>.</summary>
    internal int HttpWaitingConnectionsBeside(int maxConnections) =>
        Math.Clamp(ClientConnections - maxConnections, 0, HttpWaitingConnections);

    /// <summary>A fraction of the heap, but at least 2 MiB and at most <paramref name="max"/>.</summary>
    internal int Share(int divisor, long max) => (int)Math.Min(Math.Max(HeapBytes / divisor, 2 * MiB), max);
}
