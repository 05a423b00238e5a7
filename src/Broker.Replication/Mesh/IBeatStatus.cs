using Broker.Model;

namespace Broker.Replication;

/// <summary>A few bytes in every broker heartbeat. Both members must be thread-safe, and must not block.</summary>
public interface IBeatStatus
{
    /// <summary>Called once for each round of heartbeats. Returns how many of the 64 bytes it has written.</summary>
    int Write(Span<byte> into);

    /// <summary>The status is empty if the peer has none, or runs a release before 1.4.0.</summary>
    void Received(BrokerId peer, ReadOnlySpan<byte> status);
}
