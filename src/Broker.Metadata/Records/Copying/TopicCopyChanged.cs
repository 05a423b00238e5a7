using Broker.Model;
using MessagePack;

namespace Broker.Metadata;

/// <summary>The copy of a topic has begun, has a new state, or is cancelled.</summary>
/// <param name="Copy">Null if it is cancelled.</param>
[MessagePackObject]
internal sealed record TopicCopyChanged([property: Key(0)] TopicId Topic, [property: Key(1)] TopicCopyState? Copy)
    : MetadataRecord;
