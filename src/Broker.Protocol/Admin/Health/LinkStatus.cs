using Broker.Model;

namespace Broker.Protocol.Admin.Health;

/// <summary>The connection that one broker dials to another.</summary>
/// <param name="Relay">The broker that relays requests while the link is down.</param>
internal sealed record LinkStatus(
    BrokerId From, BrokerId To, bool IsUp, TimeSpan? RoundTrip = null, BrokerId? Relay = null);
