using System.Runtime;

namespace Broker.Testing;

/// <summary>
/// Restores the process's GC latency mode when its last cluster ends. DotNext changes the mode during each heartbeat of
/// a metadata leader, and then sets the one that it had found. With several leaders, that can be another's change.
/// </summary>
internal sealed class GcLatencyGuard : IDisposable
{
    private static readonly Lock Gate = new();
    private static GCLatencyMode _original;
    private static int _clusters;

    public GcLatencyGuard()
    {
        lock (Gate)
        {
            if (_clusters++ == 0)
                _original = GCSettings.LatencyMode;
        }
    }

    public void Dispose()
    {
        lock (Gate)
        {
            if (--_clusters == 0 && GCSettings.LatencyMode == GCLatencyMode.SustainedLowLatency)
                GCSettings.LatencyMode = _original;
        }
    }
}
