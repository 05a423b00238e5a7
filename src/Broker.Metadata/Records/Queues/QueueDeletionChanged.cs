using MessagePack;

namespace Broker.Metadata;

/// <summary>The deletion of a queue has begun or ended.</summary>
/// <param name="Deletion">Null once it is finished or rolled back.</param>
[MessagePackObject]
internal sealed record QueueDeletionChanged([property: Key(0)] string Queue, [property: Key(1)] QueueDeletion? Deletion)
    : MetadataRecord;
