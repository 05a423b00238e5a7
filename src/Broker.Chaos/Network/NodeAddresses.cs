using Broker.Model;

namespace Broker.Chaos.Network;

/// <summary>Where a broker listens, and where others are told to find it.</summary>
internal sealed record NodeAddresses(
    HostAndPort ClientBind,
    HostAndPort ClientAdvertised,
    HostAndPort PeerBind,
    HostAndPort PeerAdvertised,
    HostAndPort Http,
    HostAndPort Amqp,
    HostAndPort SchemaRegistry);
