using Broker.Storage;

namespace Broker.Server.Configuration;

/// <summary>The heap and file descriptors available to a broker.</summary>
/// <param name="HeapBytes">The limit of the managed heap, which is 75% of a container's memory limit.</param>
/// <param name="Descriptors">The limit on open files and sockets.</param>
public sealed record ResourceLimits(long HeapBytes, int Descriptors)
{
    /// <summary>Every budget keeps its nominal default.</summary>
    public static readonly ResourceLimits Unlimited = new(long.MaxValue, int.MaxValue);

    private const int MiB = 1 << 20;

    /// <summary>The runtime keeps two descriptors for each assembly that it loads.</summary>
    private const int RuntimeDescriptors = 320;

    internal int MaxBatchBytes => HeapShare.Batch.Of(this);

    internal int DecompressionBytes => HeapShare.Decompression.Of(this);

    internal int ForwardingBytes => HeapShare.Forwarding.Of(this);

    internal int LaneBytes => HeapShare.Lane.Of(this);

    internal int BufferPoolBytes => HeapShare.BufferPool.Of(this);

    internal int MessageBytes => HeapShare.Messages.Of(this);

    internal int FetchSessionPartitions => (int)Math.Min(HeapShare.FetchSessions.BytesOf(this) / 256, int.MaxValue);

    internal long QuotaBuckets => HeapShare.QuotaBuckets.BytesOf(this) / 1200;

    internal int LogFiles => UsableDescriptors / 4;

    internal int HttpConnections => Math.Min(UsableDescriptors / 16, (int)Math.Clamp(HeapBytes / MiB, 2, 1024));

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
}
