using Broker.Model;

namespace Broker.Client;

/// <summary>A broker's id, advertised address and rack. The rack is null if none is configured.</summary>
public sealed record BrokerDescription(BrokerId Id, HostAndPort Address, string? Rack);
