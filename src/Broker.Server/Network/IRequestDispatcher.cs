using Broker.Server.Network.Frames;

namespace Broker.Server.Network;

/// <summary>Routes requests to their handlers. This is the network layer's only view of the APIs.</summary>
internal interface IRequestDispatcher
{
    /// <summary>While true, clients that do not read their responses are disconnected early.</summary>
    bool IsLowOnMemory => false;

    /// <summary>While false, a connection's next request waits until all its responses are sent.</summary>
    bool AllowsPipelining => true;

    /// <summary>Counts a new connection against its quota. Returns its delay, or null to close it.</summary>
    TimeSpan? ChargeConnection(string address) => TimeSpan.Zero;

    /// <summary>
    /// Why this API or version is not supported, or null if it is. An unsupported request closes the connection before
    /// its body is read.
    /// </summary>
    string? Objection(short apiKey, short version);

    /// <summary>Whether the next request of the connection may begin while this one waits for its outcome.</summary>
    bool Overlaps(short apiKey);

    /// <summary>
    /// Handles one request and takes ownership of its frame. Work that must happen in order, above all a produce's
    /// append, is queued before the call first yields; the response may come later. Returns null if no response is
    /// sent.
    /// </summary>
    /// <exception cref="ClientLostException">The request is malformed: the connection is closed.</exception>
    ValueTask<ResponseFrame?> HandleAsync(ClientSession session, RequestFrame frame);
}
