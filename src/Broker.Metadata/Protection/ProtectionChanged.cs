using MessagePack;

namespace Broker.Metadata;

/// <summary>Protects a topic or queue, or all whose names start with a prefix, or lifts that protection.</summary>
[MessagePackObject]
internal sealed record ProtectionChanged(
    [property: Key(0)] string Name,
    [property: Key(1)] bool IsPrefix,
    [property: Key(2)] bool IsProtected = true) : MetadataRecord;
