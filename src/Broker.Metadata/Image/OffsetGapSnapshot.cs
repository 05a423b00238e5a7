using Broker.Model;
using MessagePack;

namespace Broker.Metadata;

/// <summary>An offset gap's part of an <see cref="ImageSnapshot"/>.</summary>
[MessagePackObject]
internal readonly record struct OffsetGapSnapshot(
    [property: Key(0)] TopicId Topic,
    [property: Key(1)] int Partition,
    [property: Key(2)] long First,
    [property: Key(3)] long End);
