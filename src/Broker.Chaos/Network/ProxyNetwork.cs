using System.Collections.Immutable;
using Broker.Model;
using Broker.Testing;

namespace Broker.Chaos.Network;

/// <summary>A network that needs no privileges: brokers run on loopback, behind proxies in this process.</summary>
internal sealed class ProxyNetwork : INetwork
{
    private readonly PortReservation _ports = new();
    private readonly ProxyListeners _listeners = new();
    private readonly ImmutableArray<NodeAddresses> _addresses;

    private ProxyNetwork(int nodes) => _addresses =
    [
        .. from node in Enumerable.Range(1, nodes)
           let client = NextAddress()
           let peer = NextAddress()
           select new NodeAddresses(
               client,
               client,
               peer,
               _listeners.Listen((caller, closing) => Peers.RelayAsync(caller, node, peer.Port, closing)),
               NextAddress(),
               NextAddress(),
               NextAddress()),
    ];

    public PeerProxy Peers { get; } = new();

    public static async Task<ProxyNetwork> CreateAsync(int nodes)
    {
        await Sandbox.EnableLoopbackAsync();
        return new ProxyNetwork(nodes);
    }

    public NodeAddresses AddressesOf(int node) => _addresses[node - 1];

    public IReadOnlyList<string> Enter(int node) => [];

    public void OnStarted(int node, int process) => Peers.Track(node, process);

    public Task CutAsync(IReadOnlyCollection<Link> links, LinkFault fault = LinkFault.Drop)
    {
        Peers.Cut(links, fault);
        return Task.CompletedTask;
    }

    public Task<LinkCounts> CountAsync(IReadOnlyCollection<Link> links, LinkFault fault) =>
        Task.FromResult(Peers.Count(links, fault));

    public async ValueTask DisposeAsync()
    {
        await _listeners.DisposeAsync();
        _ports.Dispose();
    }

    private HostAndPort NextAddress() => ProxyListeners.Local(_ports.Next());
}
