namespace Broker.Replication;

/// <summary>Why a peer connection failed. Only the first two values indicate the state of the peer's process.</summary>
internal enum PeerConnectionError
{
    /// <summary>No process listens at the address.</summary>
    Refused,

    /// <summary>The connection was reset, or closed in the middle of a frame or handshake.</summary>
    Reset,

    /// <summary>A timeout, no route or an unknown host name. The process may still be running.</summary>
    Unreachable,

    /// <summary>The data is not valid in the peer protocol or is too large, or the handshake was rejected.</summary>
    Protocol,
}
