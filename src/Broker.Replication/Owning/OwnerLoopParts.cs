namespace Broker.Replication;

/// <summary>The components that each owner loop has for itself.</summary>
/// <param name="MaxRecovering">See <see cref="ReplicaHostOptions.MaxRecoveringGroups"/>.</param>
/// <param name="RestTicks">See <see cref="OwnerLoop.RestTicks"/>.</param>
internal sealed record OwnerLoopParts(
    PeerOutbox Outbox, PeerHeartbeats Beats, ElectionHistory Elections, Random Random, TimeSpan SpareLinger,
    TimeProvider Time, int MaxRecovering, int RestTicks);
