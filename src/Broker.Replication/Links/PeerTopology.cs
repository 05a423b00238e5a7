using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// Which brokers reach which, and the routes around this broker's broken links (docs/design/failure-detection.md). A
/// broker with a broken link exchanges reports with its peers once per ping interval, so a fully connected cluster
/// exchanges nothing. A route is used and advertised only after a call has succeeded on it, so routes to a dead broker
/// do not linger. Thread-safe.
/// </summary>
internal sealed class PeerTopology
{
    /// <summary>The most links on a route: enough for any chain of five brokers.</summary>
    internal const int MaxHops = 4;

    /// <summary>In rounds. Also how long a broker keeps reporting after its links have recovered.</summary>
    private const int ReportLifetime = 4;

    private readonly PeerMesh _mesh;
    private readonly CallRelay _relay;
    private readonly Lock _gate = new();
    private readonly SortedDictionary<BrokerId, (LinkReport Report, long Round)> _reports = [];
    private readonly SortedDictionary<BrokerId, Route> _routes = [];
    private volatile bool _isImpaired;
    private long _round;
    private long _reportsUntil;
    private bool _isExchanging;

    internal PeerTopology(PeerMesh mesh, CallRelay relay)
    {
        (_mesh, _relay) = (mesh, relay);
        mesh.Serve(LinkReport.Call, (caller, report) =>
        {
            Record(caller, report);
            return OwnReport();
        });
    }

    /// <summary>
    /// Set while this broker runs but cannot serve as a replica. The controller then fences it, and this flag lets its
    /// peers tell it from a broker that is down.
    /// </summary>
    public bool IsImpaired
    {
        get => _isImpaired;
        set => _isImpaired = value;
    }

    /// <summary>The links with all peers, in the order of their ids.</summary>
    public IReadOnlyList<PeerLinkState> Links => [.. _mesh.DirectLinks.Select(WithRelay)];

    /// <summary>How many calls, its own or forwarded ones, this broker has sent through another broker.</summary>
    public long RelayedCalls => _relay.Calls;

    /// <summary>Null if the broker is not a peer.</summary>
    public PeerLinkState? LinkWith(BrokerId peer) => _mesh.DirectLinkWith(peer) is { } link ? WithRelay(link) : null;

    /// <summary>The same as <see cref="PeerLinkState.Outbound"/>, but cheap enough for every request.</summary>
    public bool CanDial(BrokerId peer) => _mesh.CanCallDirectly(peer);

    /// <summary>The peers with which a broker has both connections; null if it has not reported lately.</summary>
    public IReadOnlySet<BrokerId>? TwoWayPeersOf(BrokerId broker) =>
        broker == _mesh.Self.Broker ? TwoWay(_mesh.DirectLinks) : ReportOf(broker)?.TwoWay;

    /// <summary>Whether that process has lately reported <see cref="IsImpaired"/>.</summary>
    public bool ReportsImpaired(BrokerId broker, ProcessIncarnation process) => broker == _mesh.Self.Broker
        ? IsImpaired && process == _mesh.Self.Process
        : ReportOf(broker) is { IsImpaired: true } report && report.Process == process;

    /// <summary>The process that has lately reported its links in the peer's name, if any.</summary>
    public ProcessIncarnation? ReportingProcess(BrokerId peer) => ReportOf(peer)?.Process;

    /// <summary>The process that responds through another broker; null if calls to the peer are not relayed.</summary>
    public ProcessIncarnation? RelayedProcess(BrokerId peer)
    {
        lock (_gate)
            return _routes.GetValueOrDefault(peer)?.Process;
    }

    /// <summary>
    /// Whether two peers can replicate to each other, as far as they have reported. A healthy broker reports nothing.
    /// </summary>
    internal bool CanReplicate(BrokerId one, BrokerId other)
    {
        return Reaches(one, other) && Reaches(other, one);

        bool Reaches(BrokerId from, BrokerId to) =>
            ReportOf(from) is not { } report || (!report.IsImpaired && report.TwoWay.Contains(to));
    }

    /// <summary>The first broker on the route to a peer; none if the direct link works, or there is no route.</summary>
    internal BrokerId RelayTo(BrokerId peer)
    {
        if (_mesh.CanCallDirectly(peer))
            return BrokerId.None;
        lock (_gate)
            return _routes.GetValueOrDefault(peer)?.Via ?? BrokerId.None;
    }

    /// <summary>The peer's process seems to have ended. If a firewall is the cause, the next round shows it.</summary>
    internal void Forget(BrokerId peer)
    {
        lock (_gate)
        {
            _reports.Remove(peer);
            _routes.Remove(peer);
        }
    }

    /// <summary>Called once per ping interval.</summary>
    internal void Tick()
    {
        PeerLinkState[] links = [.. _mesh.DirectLinks];
        lock (_gate)
        {
            _round++;
            foreach (var expired in _reports.Where(each => each.Value.Round + ReportLifetime < _round).ToList())
                _reports.Remove(expired.Key);
            foreach (BrokerId peer in _routes.Keys.Except(Peers(links, outbound: false)).ToList())
                _routes.Remove(peer);
            if (IsImpaired || !links.All(link => link.IsTwoWay))
                _reportsUntil = _round + ReportLifetime;
            if (_round > _reportsUntil || Interlocked.Exchange(ref _isExchanging, true))
                return;
        }

        _ = ExchangeAsync(links);
    }

    private static ImmutableSortedSet<BrokerId> TwoWay(IEnumerable<PeerLinkState> links) =>
        [.. links.Where(link => link.IsTwoWay).Select(link => link.Peer)];

    private static BrokerId[] Peers(PeerLinkState[] links, bool outbound) =>
        [.. links.Where(link => link.Outbound == outbound).Select(link => link.Peer)];

    private PeerLinkState WithRelay(PeerLinkState link) =>
        link.Outbound ? link : link with { Relay = RelayTo(link.Peer) };

    private LinkReport? ReportOf(BrokerId broker)
    {
        lock (_gate)
            return _reports.TryGetValue(broker, out var found) ? found.Report : null;
    }

    private LinkReport OwnReport()
    {
        PeerLinkState[] links = [.. _mesh.DirectLinks];
        var hops = ImmutableSortedDictionary.CreateBuilder<BrokerId, int>();
        lock (_gate)
        {
            foreach (PeerLinkState link in links)
            {
                if (link.Outbound)
                    hops[link.Peer] = 1;
                else if (_routes.TryGetValue(link.Peer, out Route? route))
                    hops[link.Peer] = route.Hops;
            }
        }

        return new LinkReport(_mesh.Self.Process, IsImpaired, TwoWay(links), hops.ToImmutable());
    }

    private void Record(BrokerId peer, LinkReport report)
    {
        lock (_gate)
            _reports[peer] = (report, _round);
    }

    private async Task ExchangeAsync(PeerLinkState[] links)
    {
        try
        {
            LinkReport own = OwnReport();
            BrokerId[] neighbours = Peers(links, outbound: true);
            await Waiting.AllAsync(neighbours.Select(peer => CallAsync(peer, BrokerId.None, own)));
            await Waiting.AllAsync(Peers(links, outbound: false).Select(peer => ProbeAsync(peer, neighbours, own)));
        }
        finally
        {
            Volatile.Write(ref _isExchanging, false);
        }
    }

    /// <summary>Tries the shortest advertised route. Of several, it keeps one that works, or takes turns.</summary>
    private async Task ProbeAsync(BrokerId peer, BrokerId[] neighbours, LinkReport own)
    {
        int HopsFrom(BrokerId via) => ReportOf(via)?.Hops.GetValueOrDefault(peer, MaxHops) ?? MaxHops;

        int fewest = neighbours.Select(HopsFrom).Append(MaxHops).Min();
        BrokerId[] shortest = [.. neighbours.Where(each => fewest < MaxHops && HopsFrom(each) == fewest)];
        BrokerId via = RelayTo(peer);
        if (!shortest.Contains(via))
            via = shortest.Length == 0 ? BrokerId.None : shortest[Volatile.Read(ref _round) % shortest.Length];

        LinkReport? report = via == BrokerId.None ? null : await CallAsync(peer, via, own);
        lock (_gate)
        {
            bool isNew = !_routes.Remove(peer, out Route? before) || before.Via != via;
            if (report is null)
                return;

            _routes[peer] = new Route(via, fewest + 1, report.Process);
            if (isNew)
                _mesh.Context.Log.Relaying(peer, via);
        }
    }

    private async Task<LinkReport?> CallAsync(BrokerId peer, BrokerId via, LinkReport own)
    {
        // Well within a report's lifetime, so that one silent peer does not let the others' reports expire.
        TimeSpan timeout = _mesh.Context.Options.PingInterval * (via == BrokerId.None ? 1 : 1.5);
        PeerResult<LinkReport> reply = via == BrokerId.None
            ? await _mesh.SendAsync(peer, LinkReport.Call, own, timeout, CancellationToken.None)
            : await _relay.ProbeAsync(via, peer, LinkReport.Call, own, timeout);
        if (reply.Value is not { } report)
            return null;
        Record(peer, report);
        return report;
    }

    /// <param name="Process">The one that responded to the last call on this route.</param>
    private sealed record Route(BrokerId Via, int Hops, ProcessIncarnation Process);
}
