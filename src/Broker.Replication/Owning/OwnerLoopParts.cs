namespace Broker.Replication;

/// <summary>The components that each owner loop has for itself.</summary>
/// <param name="ManyAwake">See <see cref="ReplicaHostOptions.EarlyHibernationThreshold"/>.</param>
internal sealed record OwnerLoopParts(
    PeerOutbox Outbox, PeerHeartbeats Beats, ElectionHistory Elections, Random Random, TimeSpan SpareLinger,
    TimeProvider Time, int ManyAwake);
