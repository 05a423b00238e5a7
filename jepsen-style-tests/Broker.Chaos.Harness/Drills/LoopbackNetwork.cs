using Broker.Chaos.Network;
using Broker.Model;
using Broker.Testing;

namespace Broker.Chaos.Harness.Drills;

/// <summary>Loopback without a proxy, which would limit the throughput. Its links cannot be cut.</summary>
internal sealed class LoopbackNetwork : INetwork
{
    private readonly PortReservation _ports = new();

    /// <summary>Reserves new ports on each call.</summary>
    public NodeAddresses AddressesOf(int node)
    {
        (HostAndPort client, HostAndPort peer) = (Next(), Next());
        return new NodeAddresses(client, client, peer, peer, Next(), Next(), Next());
    }

    public IReadOnlyList<string> Enter(int node) => [];

    public Task CutAsync(IReadOnlyCollection<Link> links, LinkFault fault) => throw new NotSupportedException();

    public Task<LinkCounts> CountAsync(IReadOnlyCollection<Link> links, LinkFault fault) =>
        throw new NotSupportedException();

    public ValueTask DisposeAsync()
    {
        _ports.Dispose();
        return ValueTask.CompletedTask;
    }

    private HostAndPort Next() => ProxyListeners.Local(_ports.Next());
}
