using Broker.Model;
using MessagePack;

namespace Broker.Metadata;

/// <summary>Follows the <see cref="TopicCreated"/> of a topic with one replica, and records why it has one.</summary>
/// <param name="IsDefault">The request had neither a replication factor nor a replica assignment.</param>
[MessagePackObject]
internal sealed record SingleReplicaCreated(
    [property: Key(0)] TopicId Topic,
    [property: Key(1)] bool IsDefault) : MetadataRecord
{
    [IgnoreMember]
    public override int RequiredLevel => FeatureLevel.DefaultReplication;
}
