using Broker.Model;

namespace Broker.Protocol.Admin.Health;

/// <summary>A reason why stopping some brokers would cause an outage.</summary>
/// <param name="Partition">Null if it concerns the cluster, or topics that the caller may not describe.</param>
/// <param name="Reason">The cause and the remedy.</param>
internal sealed record StopBlocker(TopicPartition? Partition, string Reason)
{
    /// <summary>The reason without the partition's name, which similar blockers share.</summary>
    public string? Shortfall { get; init; }
}
