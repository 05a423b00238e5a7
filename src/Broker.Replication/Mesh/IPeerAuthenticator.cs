namespace Broker.Replication;

/// <summary>Decides which brokers a mesh talks to, on every lane and in both directions. Thread-safe.</summary>
internal interface IPeerAuthenticator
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
