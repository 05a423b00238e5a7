namespace Broker.Replication;

/// <summary>
/// Counts the frames of entries that the peer has read from one connection. It responds to pings in order, so a pong
/// confirms every frame that was written before its ping. Thread-safe.
/// </summary>
internal sealed class DeliveryTracker
{
    private readonly Lock _gate = new();

    /// <summary>For each ping in flight, the number of frames before it.</summary>
    private readonly Queue<long> _pings = new();

    private long _written;
    private long _delivered;

    public long Delivered => Volatile.Read(ref _delivered);

    /// <summary>Called by the send loop for each frame, before it is written.</summary>
    public void Writing(PeerFrameKind kind)
    {
        if (kind == PeerFrameKind.Entries)
            _written++;
        if (kind != PeerFrameKind.Ping)
            return;
        lock (_gate)
            _pings.Enqueue(_written);
    }

    public void PongReceived()
    {
        lock (_gate)
        {
            if (_pings.TryDequeue(out long frames))
                Volatile.Write(ref _delivered, frames);
        }
    }
}
