using Broker.Model;
using MessagePack;

namespace Broker.Metadata;

/// <summary>Records why a topic has one or two replicas. A later record for the topic replaces it.</summary>
/// <param name="IsDefault">The request had neither a replication factor nor a replica assignment.</param>
[MessagePackObject]
internal sealed record SingleReplicaCreated(
    [property: Key(0)] TopicId Topic,
    [property: Key(1)] bool IsDefault) : MetadataRecord;
