using Broker.Model;

namespace Broker.Client;

/// <summary>A cluster's id, controller and live brokers.</summary>
/// <param name="Brokers">The live brokers, sorted by id.</param>
public sealed record ClusterDescription(
    string ClusterId,
    BrokerId Controller,
    IReadOnlyList<BrokerDescription> Brokers
);
