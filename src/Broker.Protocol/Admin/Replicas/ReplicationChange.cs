namespace Broker.Protocol.Admin.Replicas;

/// <summary>Reassignments of one topic that are planned, were just started, or are in progress.</summary>
/// <param name="Moves">In the order of the partitions.</param>
/// <param name="Refusal">Only in a dry run: why the cluster would refuse these moves now.</param>
internal sealed record ReplicationChange(IReadOnlyList<ReplicaChange> Moves, string? Refusal = null);
