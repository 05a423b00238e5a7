using Broker.Client.Health;
using Broker.Model;
using Broker.Protocol.Admin.Health;

namespace Broker.Workflows.Deployment.Status;

/// <summary>What a cluster reports about its hosts.</summary>
/// <param name="Gaps">Why the list of brokers or links may be incomplete.</param>
internal sealed record FleetObservation(
    IReadOnlyList<ObservedHost> Hosts, IReadOnlyList<BrokerLink> Links, IReadOnlyList<string> Gaps);

/// <summary>A registered broker.</summary>
/// <param name="Failure">Why it could not be observed; null if it has responded.</param>
/// <param name="Report">Null if it has not responded, or its release has no such report.</param>
internal sealed record ObservedHost(
    BrokerId Id, string Host, string? Failure, string? Release = null, StartReport? Report = null);
