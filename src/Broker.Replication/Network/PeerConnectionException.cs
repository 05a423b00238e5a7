using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// The only exception that a broken peer connection throws. The loop that owns the connection catches it.
/// </summary>
internal sealed class PeerConnectionException(PeerConnectionError error, string message, Exception? cause = null)
    : Exception(message, cause)
{
    public PeerConnectionError Error { get; } = error;

    /// <summary>Why the listener refused the handshake, if it gave a reason.</summary>
    public RefusalReason? Reason { get; init; }

    /// <summary>The broker that refused the connection, if authentication succeeded; otherwise null.</summary>
    public PeerIdentity? RefusedBy { get; init; }
}
