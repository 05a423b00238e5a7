namespace Broker.Client;

/// <summary>The settings of a new topic.</summary>
public sealed record TopicSettings
{
    /// <summary>The number of partitions. Null uses the cluster's default.</summary>
    public int? Partitions { get; init; }

    /// <summary>The number of replicas of each partition. Null uses the cluster's default.</summary>
    public short? ReplicationFactor { get; init; }

    /// <summary>Topic configs by their Kafka names, such as <c>retention.ms</c>. Default: none.</summary>
    public IReadOnlyDictionary<string, string?> Configs { get; init; } = new Dictionary<string, string?>();
}
