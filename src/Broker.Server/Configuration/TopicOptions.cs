using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Broker.Metadata;

namespace Broker.Server.Configuration;

/// <summary>The broker's defaults and limits for topics.</summary>
public sealed record TopicOptions
{
    // A field would be copied by a with expression, and compared by Equals.
    private static readonly ConditionalWeakTable<TopicOptions, TopicConfigDefaults> ConfigsByInstance = [];

    public required int Partitions { get; init; }

    /// <summary>
    /// The default replication factor. If it was neither configured nor assigned, it reads 1 and the cluster's built-in
    /// default applies.
    /// </summary>
    public required int ReplicationFactor
    {
        get;
        init => (field, HasReplicationFactor) = (value, true);
    }

    internal bool HasReplicationFactor { get; init; }

    /// <summary>Topics that are not replicated automatically: names, or prefixes with a star.</summary>
    internal string AllowedUnreplicated { get; init; } = "";

    public required int MinInSyncReplicas { get; init; }

    public required bool AutoCreate { get; init; }

    /// <summary>Negative for no limit.</summary>
    public required TimeSpan RetentionTime { get; init; }

    /// <summary>Negative for no limit.</summary>
    public required long RetentionBytes { get; init; }

    public required TimeSpan RetentionCheckInterval { get; init; }

    public required TimeSpan ProducerIdExpiration { get; init; }

    public required int SegmentBytes { get; init; }

    public required TimeSpan SegmentTime { get; init; }

    public required int MaxMessageBytes { get; init; }

    /// <summary>Defaults of the topic configs that have no property here, by topic config name.</summary>
    public ImmutableDictionary<string, string> OtherDefaults { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>The defaults that the topic planner needs.</summary>
    internal TopicDefaults Defaults => new(Partitions, ReplicationFactor, TopicDefaults.Default.MaxPartitions)
    {
        MinInSyncReplicas = MinInSyncReplicas,
    };

    /// <summary>These defaults as topic configs.</summary>
    internal TopicConfigDefaults Configs => ConfigsByInstance.GetValue(this, static options => new(options));

    /// <summary>The replication factor of a topic that is created without one.</summary>
    internal int ReplicationFactorFor(int voters) =>
        HasReplicationFactor ? ReplicationFactor : DefaultReplication.BuiltIn(voters);
}
