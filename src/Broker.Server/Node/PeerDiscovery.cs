using System.Text;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Security.Peers;
using Broker.Storage;

namespace Broker.Server.Node;

/// <summary>
/// Spreads peer addresses without the metadata log, which cannot commit a new address until the voters reach each
/// other. A request holds the caller's <c>host:port</c>; the response has an <c>id@host:port</c> line for each broker
/// that the callee is connected to.
/// </summary>
internal sealed class PeerDiscovery : IPeerObserver, IDisposable
{
    private const int MaxAddressBytes = 512;

    public static readonly PeerCall<string, PeerAddress[]> Call = new(
        PeerMethods.Discovery, PeerCodec.Text, new(Encode, Decode));

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly PeerMesh _mesh;
    private readonly PeerRoutes _book;
    private readonly PeerAdmission? _admission;
    private readonly TimeProvider _time;
    private readonly SortedSet<BrokerId> _unconfirmed = [];
    private volatile string _announcement = "";
    private ITimer? _timer;

    public PeerDiscovery(PeerMesh mesh, PeerRoutes book, PeerAdmission? admission, TimeProvider time)
    {
        (_mesh, _book, _admission, _time) = (mesh, book, admission, time);
        mesh.Serve(Call, Respond);
        mesh.Observe(this);
    }

    private PeerAddress[] Connected => [.. _book.Peers.Where(peer => _mesh.SessionWith(peer.Broker) is not null)];

    public void Start(HostAndPort advertised)
    {
        _announcement = advertised.ToString();
        _timer = SharedTick.Of(_time).CreateTicker(Tick, Interval);
    }

    public void Dispose() => _timer?.Dispose();

    void IPeerObserver.SessionUp(PeerIdentity peer) => _ = ExchangeAsync(peer.Broker);

    void IPeerObserver.SessionDown(PeerIdentity peer)
    {
    }

    void IPeerObserver.ProcessGone(BrokerId broker, ProcessIncarnation process)
    {
    }

    // A fully connected cluster exchanges nothing.
    private void Tick()
    {
        _book.Tick();
        PeerAddress[] connected = Connected;
        foreach (PeerAddress peer in connected)
        {
            bool mustRetry;
            lock (_unconfirmed)
                mustRetry = _unconfirmed.Remove(peer.Broker);
            if (mustRetry || connected.Length < _book.Peers.Count)
                _ = ExchangeAsync(peer.Broker);
        }
    }

    private async Task ExchangeAsync(BrokerId broker)
    {
        string announcement = _announcement;
        var reply = await _mesh.SendAsync(broker, Call, announcement, Interval, CancellationToken.None);
        if (announcement.Length == 0 || !reply.IsOk)
        {
            lock (_unconfirmed)
                _unconfirmed.Add(broker);
            return;
        }

        foreach (PeerAddress peer in reply.Value ?? [])
        {
            _admission?.Relay(peer.Broker);
            _book.Relay(peer.Broker, peer.Address);
        }
    }

    private PeerAddress[] Respond(BrokerId caller, string address)
    {
        if (Encoding.UTF8.GetByteCount(address) <= MaxAddressBytes && HostAndPort.TryParse(address, out var parsed))
            _book.Announce(caller, parsed);
        return Connected;
    }

    private static ReadOnlyMemory<byte> Encode(PeerAddress[] peers) =>
        PeerCodec.Text.Encode(string.Join('\n', peers.Select(peer => $"{peer.Broker}@{peer.Address}")));

    private static PeerAddress[] Decode(ReadOnlyMemory<byte> body) =>
    [
        .. from line in PeerCodec.Text.Decode(body).Split('\n')
           let peer = MetadataVoter.TryParse(line, out MetadataVoter? parsed) ? parsed : null
           where peer is not null
           select new PeerAddress(peer.Id, peer.Address),
    ];
}
