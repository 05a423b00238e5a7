using System.Collections.Immutable;
using Broker.Model;
using MessagePack;

namespace Broker.Metadata;

/// <summary>Partitions were placed manually, so the balancer leaves them alone; or they were released to it.</summary>
[MessagePackObject]
internal sealed record PartitionsPinned(
    [property: Key(0)] TopicId Topic,
    [property: Key(1)] ImmutableArray<int> Partitions,
    [property: Key(2)] bool IsPinned) : MetadataRecord;
