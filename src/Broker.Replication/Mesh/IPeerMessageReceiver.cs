namespace Broker.Replication;

/// <summary>Receives the Raft frames from brokers of this cluster. Called by the receive loops.</summary>
internal interface IPeerMessageReceiver
{
    /// <summary>The receiver releases the frame.</summary>
    /// <exception cref="PeerConnectionException">The frame is invalid; ends the connection.</exception>
    void Received(PeerIdentity from, in ReceivedFrame frame);

    /// <summary>
    /// An inbound session has begun or, after its last frame, ended. Between two such calls, frames arrive in order and
    /// without gaps.
    /// </summary>
    void SessionChanged(PeerIdentity from);
}
