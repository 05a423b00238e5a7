namespace Broker.Replication;

/// <summary>
/// Handles a peer's call. An exception is logged and reported to the caller as a failure. Must not block.
/// </summary>
internal delegate ValueTask<ReadOnlyMemory<byte>> PeerHandler(
    PeerIdentity caller, ReadOnlyMemory<byte> body, CancellationToken token);
