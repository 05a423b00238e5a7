using Broker.Model;
using MessagePack;

namespace Broker.Metadata;

/// <summary>From now on, the memory budgets count a topic against this user. It grants no access.</summary>
/// <param name="Principal">Such as <c>User:alice</c>.</param>
[MessagePackObject]
internal sealed record TopicCharged([property: Key(0)] TopicId Topic, [property: Key(1)] string Principal)
    : MetadataRecord;
