using Broker.Protocol.Admin.Health;
using Broker.Server.Health;

namespace Broker.Server.Routing.Inspection;

/// <summary>A broker's report about itself.</summary>
/// <param name="Links">Both directions with each peer.</param>
/// <param name="HiddenDegraded">Always 0. It is part of the peer protocol.</param>
/// <param name="HiddenLeaderless">Likewise.</param>
internal sealed record BrokerHealth(
    IReadOnlyList<HealthCondition> Conditions,
    IReadOnlyList<LinkStatus> Links,
    int HiddenDegraded = 0,
    int HiddenLeaderless = 0);
