using Broker.Model;

namespace Broker.Client;

/// <summary>A cluster's id, controller and live brokers.</summary>
/// <param name="Controller">The broker for admin requests: the metadata leader, or any broker if there is none.</param>
/// <param name="Brokers">The live brokers, sorted by id.</param>
public sealed record ClusterDescription(
    string ClusterId,
    BrokerId Controller,
    IReadOnlyList<BrokerDescription> Brokers
)
{
    /// <summary>
    /// The metadata leader, or <see cref="BrokerId.None"/> if the responding broker knows none. With Kafka, it is
    /// always the <see cref="Controller"/>.
    /// </summary>
    public BrokerId MetadataLeader { get; init; } = Controller;
}
