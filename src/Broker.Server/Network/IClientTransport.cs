namespace Broker.Server.Network;

/// <summary>
/// The byte stream of one client connection, in both directions. The simulator has its own implementation. One receive
/// and one send may run at the same time.
/// </summary>
public interface IClientTransport : IDisposable
{
    /// <summary>The client's address without its port, which is the key of the per-address limits.</summary>
    string RemoteAddress { get; }

    /// <summary>Whether bytes have arrived that were not received yet; false if the transport cannot tell.</summary>
    bool HasUnreadData => false;

    /// <summary>Whether it was closed and has nothing left to receive; false if the transport cannot tell.</summary>
    /// <remarks>Only while no receive is running.</remarks>
    bool IsClosed => false;

    /// <summary>Announces that at least this many bytes will follow, so that the next receive wakes less.</summary>
    void Expect(int bytes)
    {
    }

    /// <summary>Receives at least one byte, or 0 at the end of what the client sent.</summary>
    /// <exception cref="ClientLostException">The connection is broken or aborted.</exception>
    ValueTask<int> ReceiveAsync(Memory<byte> into);

    /// <summary>Sends all segments as one sequence of bytes. The list may be reused afterwards.</summary>
    /// <exception cref="ClientLostException">The connection is broken or aborted.</exception>
    ValueTask SendAsync(List<ArraySegment<byte>> segments);

    /// <summary>
    /// Sends a TCP acknowledgement now instead of with the response. Many clients hold back a small request until the
    /// previous one is acknowledged (Nagle's algorithm), which can take 40 ms.
    /// </summary>
    void AcknowledgeNow();

    /// <summary>
    /// Announces that <see cref="Abort"/> follows at most one more send, and must not discard what was sent. If the
    /// network allows it, the client gets that data and the close together, and so sends no request in between.
    /// </summary>
    void BeginLast();

    /// <summary>Releases buffers of sent data that the client has acknowledged. Any thread.</summary>
    void ReleaseAcknowledged()
    {
    }

    /// <summary>Breaks the connection and ends its pending operations. Any thread, any number of times.</summary>
    void Abort();
}
