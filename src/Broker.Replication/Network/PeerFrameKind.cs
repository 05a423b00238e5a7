namespace Broker.Replication;

/// <summary>The type of a frame between brokers. The values are part of the peer protocol.</summary>
public enum PeerFrameKind : byte
{
    Hello = 1,
    Welcome = 2,
    Identity = 3,
    Ping = 4,
    Pong = 5,
    Request = 6,
    Response = 7,

    /// <summary>Raft messages without entries.</summary>
    Messages = 8,

    /// <summary>One AppendEntries request. The entries' frames follow the header as raw bytes.</summary>
    Entries = 9,

    /// <summary>A broker heartbeat, which stands for all of the sender's groups.</summary>
    Beat = 10,

    /// <summary>The listener's nonce. Sent only in response to a Hello that carries one.</summary>
    Challenge = 11,

    /// <summary>The dialer's response to a challenge.</summary>
    Proof = 12,

    /// <summary>Ends the wait of a call on the routing lane, which still gets its response.</summary>
    Cancel = 13,
}
