using Broker.Model;

namespace Broker.Replication;

/// <summary>Where a broker listens for its peers.</summary>
internal readonly record struct PeerAddress(BrokerId Broker, HostAndPort Address);
