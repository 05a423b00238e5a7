using MessagePack;

namespace Broker.Metadata;

/// <summary>
/// The limits of the topics whose names start with a prefix (docs/design/access-control.md). Null is no limit.
/// </summary>
[MessagePackObject]
internal sealed record Team(
    [property: Key(0)] string Prefix,
    [property: Key(1)] int? MaxPartitions = null,
    [property: Key(2)] long? MaxBytes = null,
    [property: Key(3)] int? MinReplicationFactor = null,
    [property: Key(4)] bool AllowRestore = false)
{
    /// <summary>All teams depend on the internal topics, so those belong to none.</summary>
    public bool Contains(string topic) =>
        topic.StartsWith(Prefix, StringComparison.Ordinal) && !InternalTopics.IsInternal(topic);
}
