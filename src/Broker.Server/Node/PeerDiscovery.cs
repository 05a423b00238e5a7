using System.Text;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Security.Peers;

namespace Broker.Server.Node;

/// <summary>
/// Spreads peer addresses without the metadata log, which cannot commit a new address until the voters reach each
/// other. A request holds the caller's <c>host:port</c>; the response has an <c>id@host:port</c> line for each broker
/// that the callee is connected to. Older brokers reject the method, which changes nothing.
/// </summary>
internal sealed class PeerDiscovery : IPeerObserver, IDisposable
{
    private const int MaxAddressBytes = 512;
    private static readonly PeerMethod Method = PeerMethods.Discovery;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly PeerMesh _mesh;
    private readonly PeerRoutes _book;
    private readonly PeerAdmission? _admission;
    private readonly TimeProvider _time;
    private readonly SortedSet<BrokerId> _unconfirmed = [];
    private volatile byte[] _announcement = [];
    private ITimer? _timer;

    public PeerDiscovery(PeerMesh mesh, PeerRoutes book, PeerAdmission? admission, TimeProvider time)
    {
        (_mesh, _book, _admission, _time) = (mesh, book, admission, time);
        mesh.Handle(Method, (caller, body, _) => ValueTask.FromResult(Respond(caller.Broker, body.Span)));
        mesh.Observe(this);
    }

    private PeerAddress[] Connected => [.. _book.Peers.Where(peer => _mesh.SessionWith(peer.Broker) is not null)];

    public void Start(HostAndPort advertised)
    {
        _announcement = Encoding.UTF8.GetBytes(advertised.ToString());
        _timer = _time.CreateTimer(_ => Tick(), null, Interval, Interval);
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
        byte[] announcement = _announcement;
        PeerReply reply = await _mesh.CallAsync(broker, Method, announcement, Interval, CancellationToken.None);
        if (announcement.Length == 0 || reply.Status is not (PeerCallStatus.Ok or PeerCallStatus.UnknownMethod))
        {
            lock (_unconfirmed)
                _unconfirmed.Add(broker);
            return;
        }

        foreach (string line in Encoding.UTF8.GetString(reply.Body.Span).Split('\n'))
        {
            if (MetadataVoter.TryParse(line, out MetadataVoter? peer))
            {
                _admission?.Relay(peer.Id);
                _book.Relay(peer.Id, peer.Address);
            }
        }
    }

    private ReadOnlyMemory<byte> Respond(BrokerId caller, ReadOnlySpan<byte> body)
    {
        if (body.Length <= MaxAddressBytes && HostAndPort.TryParse(Encoding.UTF8.GetString(body), out HostAndPort own))
            _book.Announce(caller, own);
        return Encoding.UTF8.GetBytes(string.Join('\n', Connected.Select(peer => $"{peer.Broker}@{peer.Address}")));
    }
}
