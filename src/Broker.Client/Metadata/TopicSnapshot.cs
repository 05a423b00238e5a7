using System.Collections.Immutable;
using Broker.Model;
using Broker.Protocol.Messages;

namespace Broker.Client.Metadata;

/// <summary>A topic's identity and the leaders of its partitions, by index.</summary>
internal sealed record TopicSnapshot(string Name, TopicId Id, ImmutableArray<PartitionLeader> Leaders)
{
    private const sbyte KeysWithGroupId = 1;
    private const sbyte AllKeys = 2;

    /// <summary>The number of partitions over which ordered groups are spread; 0 for all.</summary>
    public int OrderedPartitions { get; init; }

    /// <summary>The field of that name in the Metadata response.</summary>
    public sbyte OrderedKeys { get; init; }

    /// <summary>By partition index; mostly empty.</summary>
    public ImmutableDictionary<int, OffsetGaps> Gaps { get; init; } = ImmutableDictionary<int, OffsetGaps>.Empty;

    public static ImmutableDictionary<int, OffsetGaps> GapsIn(MetadataResponse.MetadataResponseTopic topic) =>
        topic.OffsetGaps.GroupBy(gap => gap.PartitionIndex, gap => new OffsetGap(gap.FirstOffset, gap.EndOffset))
            .ToImmutableDictionary(gaps => gaps.Key, gaps => new OffsetGaps([.. gaps]));

    /// <summary>Whether a record that is placed by its key stays in the <see cref="OrderedPartitions"/>.</summary>
    public bool OrdersKey(bool hasGroupId) => OrderedKeys == AllKeys || (OrderedKeys == KeysWithGroupId && hasGroupId);
}
