namespace Broker.Replication;

/// <summary>What a connection between two brokers is for. Numbers are part of the peer protocol.</summary>
internal enum PeerLane
{
    /// <summary>Raft messages, heartbeats and calls.</summary>
    Main = 0,

    /// <summary>
    /// Large or frequent appends, catch-up and snapshots, which must not delay the main lane. One more connection
    /// carries the <see cref="PeerCallPath.Urgent"/> calls.
    /// </summary>
    Bulk = 1,

    /// <summary>The metadata voters' own protocol, as raw bytes.</summary>
    Metadata = 2,

    /// <summary>A Kafka connection on behalf of an HTTP caller, as raw bytes.</summary>
    Tunnel = 3,

    /// <summary>The calls of all sessions that one broker routes to another, multiplexed.</summary>
    Routing = 4,

    /// <summary>A tunnel or routing lane to a third broker. Opened only to a broker that offers a route.</summary>
    Relay = 5,

    /// <summary>The calls of an operator's command, which authenticates as a broker but is no peer.</summary>
    Command = 6,
}
