using Broker.Storage;

namespace Broker.Replication;

/// <summary>A pool of outgoing frames. A frame that is not returned is simply garbage-collected.</summary>
internal sealed class PeerFramePool
{
    private const int Kept = 1024;

    private readonly StripedPool<PeerFrame> _frames = new(Kept);

    public PeerFrame Begin(PeerFrameKind kind) => (_frames.TryTake() ?? new PeerFrame()).Begin(kind);

    public void Return(PeerFrame frame)
    {
        frame.Release();
        _frames.TryAdd(frame);
    }
}
