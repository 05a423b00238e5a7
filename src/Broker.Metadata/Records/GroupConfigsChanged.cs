using System.Collections.Immutable;
using MessagePack;

namespace Broker.Metadata;

/// <summary>Replaces all configs that are set on a group. As in Kafka, they outlive the group.</summary>
[MessagePackObject]
internal sealed record GroupConfigsChanged(
    [property: Key(0)] string Group,
    [property: Key(1)] ImmutableSortedDictionary<string, string> Configs) : MetadataRecord;
