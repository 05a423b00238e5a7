using Broker.Model;

namespace Broker.Server.Services;

/// <summary>A broker's address and rack.</summary>
internal readonly record struct NodeAddress(HostAndPort Address, string? Rack);
