namespace Broker.Server.Controller.Liveness;

/// <summary>Whether a peer can be used. From <see cref="Silent"/> on, it counts as alive.</summary>
internal enum PeerState
{
    /// <summary>Its process has ended.</summary>
    Stopped,

    /// <summary>The metadata says that it is down, but its process may be running.</summary>
    Fenced,

    /// <summary>The metadata says that it is alive, but this broker has not reached it for a session timeout.</summary>
    Silent,

    /// <summary>It cannot serve as a replica, but leads the partitions that no other broker can take.</summary>
    Impaired,

    Serving,
}

/// <summary>What the links show of a peer. From <see cref="Relayed"/> on, it responds to calls.</summary>
internal enum PeerContact
{
    /// <summary>This broker saw the process exit, and the peer cannot have served since.</summary>
    SeenToExit,

    /// <summary>The process exited, but this broker was paused or not running at the time.</summary>
    Exited,

    /// <summary>The host closes or refuses connections, as a firewall may do too.</summary>
    Refused,

    /// <summary>Nothing responds. The cause may be the network.</summary>
    Lost,

    /// <summary>The peer has no known address.</summary>
    Unknown,

    Relayed,

    /// <summary>This broker's connection works and the peer's does not, so neither can replicate.</summary>
    OneWay,

    TwoWay,
}

/// <summary>The result of <see cref="FailureDetector.OfPeer"/>.</summary>
/// <param name="IsListed">Metadata responses list the peer: it is alive, or was until a moment ago.</param>
internal readonly record struct PeerVerdict(PeerState State, PeerContact Contact, bool IsListed)
{
    /// <summary>
    /// The process that the metadata lists has certainly ended, though a later one may be serving. Neither silence nor
    /// refused connections prove that.
    /// </summary>
    public bool HasExited { get; init; }

    public bool IsAlive => State >= PeerState.Silent;

    /// <summary>The peer may be working with other brokers, and cannot work with this one.</summary>
    public bool IsUnreachable => Contact is PeerContact.Refused or PeerContact.Lost or PeerContact.OneWay;

    /// <summary>Clients may still reach it.</summary>
    public bool MayBeRunning => State != PeerState.Stopped && Contact > PeerContact.Refused;
}
