using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;

namespace Broker.Server.Node;

/// <summary>Keeps a <see cref="PeerRoute"/> per broker and gives the mesh the addresses to dial. Thread-safe.</summary>
internal sealed class PeerRoutes(PeerMesh mesh, IReadOnlyList<MetadataVoter> configured)
{
    /// <summary>Bounds the memory that announcements from unknown brokers can take.</summary>
    private const int MaxRoutes = 10_000;

    private readonly Lock _gate = new();
    private readonly SortedDictionary<BrokerId, PeerRoute> _routes =
        new(configured.ToDictionary(voter => voter.Id, voter => new PeerRoute(voter.Address)));

    private volatile IReadOnlyList<PeerAddress> _peers = [];

    /// <summary>The other brokers, each with the address that is being dialled.</summary>
    public IReadOnlyList<PeerAddress> Peers => _peers;

    public HostAndPort? AddressOf(BrokerId broker)
    {
        foreach (PeerAddress peer in _peers)
        {
            if (peer.Broker == broker)
                return peer.Address;
        }

        return null;
    }

    /// <summary>
    /// Returns the address of a broker that the metadata quorum needs. A voter that is neither configured nor in this
    /// broker's image yet is dialled at the address that it announced.
    /// </summary>
    public HostAndPort? Require(BrokerId broker)
    {
        if (AddressOf(broker) is { } known)
            return known;

        lock (_gate)
        {
            if (_routes.Count < MaxRoutes || _routes.ContainsKey(broker))
                RouteOf(broker).Require();
            Publish();
        }

        return AddressOf(broker);
    }

    public void Update(ClusterImage image)
    {
        lock (_gate)
        {
            foreach (BrokerRegistration broker in image.Brokers.Values)
                RouteOf(broker.Id).Register(broker.Peer, broker.IsAlive ? broker.Process : null, SessionOf(broker.Id));
            Publish();
        }
    }

    /// <inheritdoc cref="PeerRoute.Announce"/>
    public void Announce(BrokerId broker, HostAndPort address)
    {
        lock (_gate)
        {
            if (_routes.Count < MaxRoutes || _routes.ContainsKey(broker))
                RouteOf(broker).Announce(address, SessionOf(broker));
            Publish();
        }
    }

    /// <inheritdoc cref="PeerRoute.Relay"/>
    public void Relay(BrokerId broker, HostAndPort address)
    {
        lock (_gate)
            _routes.GetValueOrDefault(broker)?.Relay(address);
    }

    public void Tick()
    {
        lock (_gate)
        {
            foreach ((BrokerId broker, PeerRoute route) in _routes)
                route.Tick(SessionOf(broker));
            Publish();
        }
    }

    private ProcessIncarnation? SessionOf(BrokerId broker) => mesh.SessionWith(broker)?.Process;

    private PeerRoute RouteOf(BrokerId broker) =>
        _routes.TryGetValue(broker, out PeerRoute? route) ? route : _routes[broker] = new PeerRoute(null);

    private void Publish()
    {
        List<PeerAddress> peers = [];
        foreach ((BrokerId broker, PeerRoute route) in _routes)
        {
            if (broker != mesh.Self.Broker && route.Current is { } address)
                peers.Add(new PeerAddress(broker, address));
        }

        if (peers.SequenceEqual(_peers))
            return;
        _peers = peers;
        mesh.SetPeers(peers);
    }
}
