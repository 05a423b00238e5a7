using Broker.Protocol.Admin.Health;
using Broker.Server.Health;

namespace Broker.Server.Routing.Inspection;

/// <summary>A broker's report about itself.</summary>
/// <param name="Links">Both directions with each peer.</param>
/// <param name="HiddenDegraded">
/// From release 1.0.0 only, which counts the degraded partitions of the topics that the caller may not describe
/// instead of reporting their replicas.
/// </param>
/// <param name="HiddenLeaderless">Likewise.</param>
internal sealed record BrokerHealth(
    IReadOnlyList<HealthCondition> Conditions,
    IReadOnlyList<LinkStatus> Links,
    int HiddenDegraded = 0,
    int HiddenLeaderless = 0);
