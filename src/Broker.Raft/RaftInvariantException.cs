namespace Broker.Raft;

/// <summary>A Raft invariant was violated. The node must stop, because continuing could lose data.</summary>
public sealed class RaftInvariantException(string message) : Exception(message);
