using Broker.Model;

namespace Broker.Metadata;

/// <summary>What a broker holds after the loss of a majority.</summary>
internal sealed record SurvivorInventory(
    BrokerId Broker, StoredMetadata Metadata, IReadOnlyDictionary<PartitionId, ReplicaPosition> Replicas)
{
    /// <summary>
    /// The committed image in the broker's copy of the metadata, with the configured voters and no term.
    /// <see cref="StoredMetadata.None"/> if there is no copy.
    /// </summary>
    internal StoredMetadata Copy { get; init; } = StoredMetadata.None;
}
