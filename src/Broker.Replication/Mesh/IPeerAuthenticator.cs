namespace Broker.Replication;

/// <summary>What the other side of a peer connection showed in the handshake, from the least to the most.</summary>
public enum PeerProof
{
    /// <summary>It took no part in the challenge: it is an older release, or has no security settings.</summary>
    None,

    /// <summary>It took part in the challenge, but shares no key with this broker.</summary>
    Unverified,

    /// <summary>It proved a shared key, or the connection uses mutual TLS.</summary>
    Verified,
}

/// <summary>Decides which brokers a mesh talks to, on every lane and in both directions. Thread-safe.</summary>
public interface IPeerAuthenticator
{
    /// <summary>Whether only <see cref="PeerProof.Verified"/> peers are admitted.</summary>
    bool RequiresProof { get; }

    /// <summary>The current HMAC keys, at most three. Two brokers authenticate if they share any of them.</summary>
    IReadOnlyList<byte[]> GetKeys();

    /// <summary>Returns unpredictable bytes.</summary>
    byte[] NewNonce(int length);

    /// <summary>Returns null to admit the peer, or else a reason that is safe to send to it.</summary>
    string? Admit(PeerIdentity self, PeerIdentity peer, PeerProof proof);
}
