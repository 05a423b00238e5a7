namespace Broker.Server.Network;

/// <summary>
/// The bytes of one client connection, in order and both ways; the simulator has one of its own. One receive and one
/// send
/// may run at the same time.
/// </summary>
public interface IClientTransport : IDisposable
{
    /// <summary>The client's address without its port: what limits per address count by.</summary>
    string RemoteAddress { get; }

    /// <summary>Whether bytes have arrived that were not received yet; false if the transport cannot tell.</summary>
    bool HasUnreadData => false;

    /// <summary>Whether it was closed and has nothing left to receive; false if the transport cannot tell.</summary>
    /// <remarks>Only while no receive is running.</remarks>
    bool IsClosed => false;

    /// <summary>Receives at least one byte, or 0 at the end of what the client sent.</summary>
    /// <exception cref="ClientLostException">The connection is broken or aborted.</exception>
    ValueTask<int> ReceiveAsync(Memory<byte> into);

    /// <summary>Sends all of the segments as if they were one; the list may be used again afterwards.</summary>
    /// <exception cref="ClientLostException">The connection is broken or aborted.</exception>
    ValueTask SendAsync(List<ArraySegment<byte>> segments);

    /// <summary>
    /// Acknowledges what has been received without waiting for an answer to go with it. Many clients keep a small
    /// request back until the last one is acknowledged (Nagle): up to 40 ms.
    /// </summary>
    void AcknowledgeNow();

    /// <summary>
    /// <see cref="Abort"/> will follow what is sent next: the client gets both at once, where the network can do that,
    /// and sends nothing in between.
    /// </summary>
    void BeginLast();

    /// <summary>Releases buffers of sent data that the client has acknowledged. Any thread.</summary>
    void ReleaseAcknowledged()
    {
    }

    /// <summary>Breaks the connection: what is waiting on it ends. Any thread, any number of times.</summary>
    void Abort();
}
