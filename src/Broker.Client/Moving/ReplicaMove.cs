using Broker.Model;

namespace Broker.Client.Moving;

/// <summary>A planned partition reassignment.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Partition">The partition number, from 0.</param>
/// <param name="Replicas">The target replicas, with the preferred leader first.</param>
internal sealed record ReplicaMove(string Topic, int Partition, IReadOnlyList<BrokerId> Replicas)
{
    /// <summary>
    /// Whether the move may change the replication factor. By default such a move is rejected, because it comes from
    /// an outdated plan.
    /// </summary>
    public bool AllowsFactorChange { get; init; }
}
