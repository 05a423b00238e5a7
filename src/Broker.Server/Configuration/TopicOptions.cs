using System.Collections.Immutable;
using Broker.Metadata;

namespace Broker.Server.Configuration;

/// <summary>What holds for a topic that does not say otherwise.</summary>
public sealed record TopicOptions
{
    public required int Partitions { get; init; }

    public required int ReplicationFactor { get; init; }

    public required int MinInSyncReplicas { get; init; }

    public required bool AutoCreate { get; init; }

    public required int MaxNameLength { get; init; }

    /// <summary>Negative: for ever.</summary>
    public required TimeSpan RetentionTime { get; init; }

    /// <summary>Negative: all.</summary>
    public required long RetentionBytes { get; init; }

    public required TimeSpan RetentionCheckInterval { get; init; }

    public required TimeSpan ProducerIdExpiration { get; init; }

    public required int SegmentBytes { get; init; }

    public required TimeSpan SegmentTime { get; init; }

    public required int MaxMessageBytes { get; init; }

    /// <summary>Defaults of the topic configs that have no property here, by topic config name.</summary>
    public ImmutableDictionary<string, string> OtherDefaults { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>For those who plan topics.</summary>
    public TopicDefaults Defaults => new(Partitions, ReplicationFactor, TopicDefaults.Default.MaxPartitions)
    {
        MinInSyncReplicas = MinInSyncReplicas,
    };

    /// <summary>The same as topic configs. Made anew at each call.</summary>
    public TopicConfigDefaults Configs => new(this);
}
