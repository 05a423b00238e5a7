namespace Broker.Replication;

/// <summary>What the other side of a peer connection showed in the handshake, from the least to the most.</summary>
internal enum PeerProof
{
    /// <summary>It took no part in the challenge, because it has no security settings.</summary>
    None,

    /// <summary>It took part in the challenge, but shares no key with this broker.</summary>
    Unverified,

    /// <summary>It proved a shared key, or the connection uses mutual TLS.</summary>
    Verified,
}
