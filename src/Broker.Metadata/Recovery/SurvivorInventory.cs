using Broker.Model;

namespace Broker.Metadata;

/// <summary>What a broker holds after the loss of a majority.</summary>
public sealed record SurvivorInventory(
    BrokerId Broker, StoredMetadata Metadata, IReadOnlyDictionary<PartitionId, ReplicaPosition> Replicas);
