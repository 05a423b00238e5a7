using System.Collections.Immutable;
using Broker.Model;
using MessagePack;

namespace Broker.Metadata;

/// <summary>
/// A topic that is being restored or copied has the offset gaps of its source, and no others. A restore has this in the
/// entry that creates the topic, and the replicas of a copy are reopened.
/// </summary>
/// <param name="Gaps">Ascending within each partition.</param>
[MessagePackObject]
internal sealed record OffsetGapsRestored(
    [property: Key(0)] TopicId Topic, [property: Key(1)] ImmutableArray<PartitionGap> Gaps) : MetadataRecord
{
    [IgnoreMember]
    public override int RequiredLevel => FeatureLevel.RestoredGaps;
}

/// <summary>An <see cref="OffsetGap"/> in one partition of a topic.</summary>
[MessagePackObject]
internal sealed record PartitionGap(
    [property: Key(0)] int Partition, [property: Key(1)] long First, [property: Key(2)] long End);
