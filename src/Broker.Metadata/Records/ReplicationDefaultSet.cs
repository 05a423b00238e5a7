using MessagePack;

namespace Broker.Metadata;

/// <summary>
/// The built-in replication factor for a metadata leader of release 1.4.0. It is written only at bootstrap.
/// </summary>
[MessagePackObject]
internal sealed record ReplicationDefaultSet([property: Key(0)] int Factor) : MetadataRecord;
