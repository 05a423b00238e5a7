namespace Broker.Server.Groups;

/// <summary>Settings for committed offsets and the __consumer_offsets topic.</summary>
public sealed record OffsetOptions
{
    public required int TopicPartitions { get; init; }

    public required int TopicReplicas { get; init; }

    /// <summary>In UTF-16 units, as Kafka counts it.</summary>
    public required int MaxMetadataLength { get; init; }

    /// <summary>How long a group without members keeps its offsets.</summary>
    public required TimeSpan Retention { get; init; }

    /// <summary>Whether a running group's offsets of other topics expire. Null for the cluster's default.</summary>
    internal bool? ExpiresUnsubscribed { get; init; }

    /// <summary>An offset commit times out after this long, with an unknown outcome.</summary>
    public required TimeSpan CommitTimeout { get; init; }
}
