using Broker.Model;

namespace Broker.Client;

/// <summary>A partition's leader and replicas.</summary>
/// <param name="Index">The partition number, from 0.</param>
/// <param name="Leader">The leader, or <see cref="BrokerId.None"/> if there is none.</param>
/// <param name="LeaderEpoch">The leader epoch, which is the partition's Raft term.</param>
/// <param name="Replicas">The assigned replicas. The first is the preferred leader.</param>
/// <param name="InSync">The in-sync replicas (ISR): those that are caught up with the leader.</param>
/// <param name="Offline">The replicas whose brokers are down.</param>
public sealed record PartitionDescription(
    int Index,
    BrokerId Leader,
    Term LeaderEpoch,
    IReadOnlyList<BrokerId> Replicas,
    IReadOnlyList<BrokerId> InSync,
    IReadOnlyList<BrokerId> Offline);
