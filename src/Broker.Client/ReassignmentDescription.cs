using Broker.Model;

namespace Broker.Client;

/// <summary>A partition reassignment in progress.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Partition">The partition number, from 0.</param>
/// <param name="Replicas">The target replicas, followed by those being removed.</param>
/// <param name="Adding">The replicas being added.</param>
/// <param name="Removing">The replicas being removed.</param>
public sealed record ReassignmentDescription(
    string Topic,
    int Partition,
    IReadOnlyList<BrokerId> Replicas,
    IReadOnlyList<BrokerId> Adding,
    IReadOnlyList<BrokerId> Removing);
