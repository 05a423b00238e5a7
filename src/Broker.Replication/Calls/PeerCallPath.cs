namespace Broker.Replication;

/// <summary>The connections that may carry a call.</summary>
internal enum PeerCallPath
{
    /// <summary>The main lane, through other brokers if the direct link is down.</summary>
    Any,

    /// <summary>Never relayed: for calls whose order matters, which a change of route would not keep.</summary>
    Direct,

    /// <summary>The bulk lane, never relayed: for responses that are large enough to delay heartbeats.</summary>
    Bulk,

    /// <summary>
    /// A connection without entries, never relayed: for small calls that must complete on an exhausted link. The first
    /// call starts to dial it. While it is down, the calls take the <see cref="Bulk"/> path.
    /// </summary>
    Urgent,
}
