using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>The values that a new topic gets if its request omits them.</summary>
/// <param name="Partitions"><c>num.partitions</c>.</param>
/// <param name="ReplicationFactor"><c>default.replication.factor</c>.</param>
/// <param name="MaxPartitions">The most that one topic may have.</param>
internal sealed record TopicDefaults(int Partitions, int ReplicationFactor, int MaxPartitions)
{
    public static readonly TopicDefaults Default = new(1, 3, 10_000);

    /// <summary><c>min.insync.replicas</c>.</summary>
    public int MinInSyncReplicas { get; init; } = 1;

    /// <summary>The broker's defaults of topic configs, by topic config name.</summary>
    public ImmutableSortedDictionary<string, string> Configs { get; init; } =
        ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>Brokers that may get replicas of the default factor before they have registered.</summary>
    public IReadOnlyCollection<BrokerId> ExpectedBrokers { get; init; } = [];

    /// <summary>Whether <c>remote.storage.url</c> is set.</summary>
    public bool HasRemoteStorage { get; init; }

    /// <summary>A topic's configs, completed with the broker's defaults.</summary>
    internal ImmutableSortedDictionary<string, string> Complete(ImmutableSortedDictionary<string, string> configs) =>
        Configs.SetItems(configs);
}
