using Broker.Model;
using MessagePack;

namespace Broker.Metadata;

/// <summary>The restore of a topic has begun, together with its creation, or has ended.</summary>
/// <param name="Restore">Null once it is finished.</param>
[MessagePackObject]
internal sealed record TopicRestoreChanged([property: Key(0)] TopicId Topic, [property: Key(1)] TopicRestore? Restore)
    : MetadataRecord;
