using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// Compares what two brokers remember of the cluster's data directories. It runs in the handshake of every connection,
/// so before any vote or entry. Any thread; must not block.
/// </summary>
internal interface IPeerHistory
{
    /// <summary>What fits into a handshake frame beside an identity and a refusal.</summary>
    const int MaxBytes = 3200;

    /// <summary>The bytes to send. They must hold no secret, because the peer is not authenticated yet.</summary>
    byte[] Export(BrokerId peer);

    /// <summary>Returns the reason to refuse the connection, or null to accept it.</summary>
    /// <param name="exported">Empty if the peer remembers nothing.</param>
    string? Import(BrokerId peer, ReadOnlyMemory<byte> exported);
}
