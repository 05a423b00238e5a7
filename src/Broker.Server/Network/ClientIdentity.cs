using System.Globalization;
using Broker.Model;
using Broker.Server.Network.Tunnels;
using Broker.Server.Security;

namespace Broker.Server.Network;

/// <summary>The client at the other end of a connection.</summary>
/// <param name="Listener">The listener that it connected to. Responses give the brokers' addresses on it.</param>
internal sealed record ClientIdentity(string Listener, string Address)
{
    /// <summary>True if the request was forwarded by another broker on behalf of a client.</summary>
    public bool IsBroker { get; private init; }

    public Principal Principal { get; init; } = Principal.Anonymous;

    /// <summary>An HTTP caller. The broker that received its request charges its byte-rate quotas.</summary>
    internal bool IsTunneled { get; private init; }

    /// <summary>The broker that opened the tunnel has checked the ACLs.</summary>
    internal bool IsAuthorized { get; private init; }

    internal static ClientIdentity Of(string listener, IClientTransport transport) =>
        transport is TunnelTransport tunnel
            ? new(listener, tunnel.RemoteAddress)
            {
                Principal = tunnel.Principal,
                IsTunneled = true,
                IsAuthorized = tunnel.IsAuthorized,
            }
            : new(listener, transport.RemoteAddress);

    public static ClientIdentity Of(BrokerId broker) =>
        new("", string.Create(CultureInfo.InvariantCulture, $"broker {broker}")) { IsBroker = true };
}
