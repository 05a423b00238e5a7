using MessagePack;

namespace Broker.Metadata;

/// <summary>Creates a team, or replaces its limits.</summary>
[MessagePackObject]
internal sealed record TeamSet([property: Key(0)] Team Team) : MetadataRecord;
