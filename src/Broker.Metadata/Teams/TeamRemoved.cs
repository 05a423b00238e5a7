using MessagePack;

namespace Broker.Metadata;

/// <summary>Removes the limits of a prefix.</summary>
[MessagePackObject]
internal sealed record TeamRemoved([property: Key(0)] string Prefix) : MetadataRecord;
