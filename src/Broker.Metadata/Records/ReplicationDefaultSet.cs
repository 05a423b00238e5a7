using MessagePack;

namespace Broker.Metadata;

/// <summary>
/// The cluster's built-in replication factor. It is written only at bootstrap, so an upgrade never changes it.
/// </summary>
[MessagePackObject]
internal sealed record ReplicationDefaultSet([property: Key(0)] int Factor) : MetadataRecord
{
    [IgnoreMember]
    public override int RequiredLevel => FeatureLevel.DefaultReplication;
}
