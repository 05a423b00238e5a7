namespace Broker.Raft;

/// <summary>
/// A Raft invariant was violated. The core must get no further input, because continuing could lose data. A broker
/// quarantines the replica.
/// </summary>
internal sealed class RaftInvariantException(string message) : Exception(message);
