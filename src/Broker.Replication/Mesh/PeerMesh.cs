using System.Runtime.CompilerServices;
using Broker.Model;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>
/// This broker's connections with its peers. It dials every configured peer on the main and bulk lanes, accepts their
/// connections, and carries Raft messages, calls and the metadata voters' raw streams. All members: any thread.
/// </summary>
internal sealed class PeerMesh : IPeerSender, IPeerObserver, IAsyncDisposable
{
    private const int MaxBeatStatusBytes = 64;

    private readonly PeerMeshContext _context;
    private readonly BeatRounds _beats;
    private readonly PeerDirectory _directory;
    private readonly PeerAcceptor _acceptor;
    private readonly CallRelay _callRelay;
    private readonly LaneRelay _laneRelay;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _gate = new();

    /// <summary>Weak, because their owners dispose them without notifying the mesh.</summary>
    private readonly ConditionalWeakTable<Stream, StrongBox<BrokerId>> _metadataStreams = [];
    private volatile PeerLinks[] _links = [];
    private volatile IPeerObserver[] _observers = [];
    private IPeerListener? _listener;
    private volatile Func<Span<byte>, int>? _writeStatus;
    private volatile Action<BrokerId, ReadOnlySpan<byte>>? _statusReceived;
    private ITimer? _pings;
    private Task _accepting = Task.CompletedTask;
    private int _senders;
    private bool _stopped;

    public PeerMesh(PeerIdentity self, PeerMeshOptions options, PeerMeshEnvironment environment)
    {
        _context = new PeerMeshContext(self, options, environment);
        _beats = new BeatRounds(environment.Time);
        _directory = new PeerDirectory(HeardOf, SessionWith, _stopping.Token)
        {
            RunningAs = broker => broker == Self.Broker ? Self : CanCallDirectly(broker) ? SessionWith(broker) : null,
        };
        _callRelay = new CallRelay(this, _directory);
        _laneRelay = new LaneRelay(this);
        _acceptor = new PeerAcceptor(_context, _directory, _laneRelay);
        Topology = new PeerTopology(this, _callRelay);
    }

    public PeerIdentity Self => _context.Self;

    public PeerTopology Topology { get; }

    /// <summary>Returns the cluster's feature level. Until it is set, no call that requires a level is sent.</summary>
    public Func<int> ClusterLevel { get; set; } = () => 0;

    public PeerVersions Versions => _context.Versions;

    /// <summary>The running peers whose release is 1.4.0 or older, in ascending order.</summary>
    public BrokerId[] OldPeers => Versions.OldPeers(SessionWith);

    /// <inheritdoc cref="PeerAcceptor.Callers"/>
    public PeerIdentity[] Callers => _acceptor.Callers;

    /// <summary>Whether the first attempt to dial some peer is still in flight.</summary>
    public bool IsDialing => _links.Any(links => links.Main.IsDialing);

    /// <summary>Describes the processes that connect with the id of a running broker; null if there are none.</summary>
    public string? Duplicates => _context.Duplicates.Describe();

    /// <summary>The bytes of all frames so far.</summary>
    public (long Sent, long Received) Traffic => _context.Metrics.Traffic;

    internal PeerMeshContext Context => _context;

    internal IEnumerable<PeerLinkState> DirectLinks => _links.Select(StateOf);

    /// <summary>Starts listening and pinging. Register handlers and observers first.</summary>
    /// <returns>The bound address, with the actual port.</returns>
    /// <exception cref="PeerConnectionException">The address is in use or not local.</exception>
    public HostAndPort Start(HostAndPort bind)
    {
        _listener = _context.Network.Listen(bind);
        _context.Log.Listening(_listener.Address);
        _accepting = _acceptor.RunAsync(_listener);
        _pings = RunQueueContext.Start(
            () => SharedTick.Of(_context.Time).CreateTicker(Ping, _context.Options.PingInterval));
        return _listener.Address;
    }

    /// <summary>
    /// Registers a call's only handler, which gets the calling broker, the request and a token that is cancelled when
    /// the mesh stops. It starts on the connection's thread and must not block. A malformed request or an exception is
    /// logged, and the caller gets <see cref="PeerCallStatus.Failed"/>.
    /// </summary>
    public void Serve<TRequest, TResponse>(
        PeerCall<TRequest, TResponse> peerCall,
        Func<BrokerId, TRequest, CancellationToken, ValueTask<TResponse>> handler) =>
        Handle(peerCall.Method, async (caller, body, token) =>
            peerCall.Response.Encode(await handler(caller.Broker, peerCall.Request.Decode(body), token)));

    /// <summary>Registers a handler that responds at once.</summary>
    public void Serve<TRequest, TResponse>(
        PeerCall<TRequest, TResponse> peerCall, Func<BrokerId, TRequest, TResponse> handler) =>
        Serve(peerCall, (caller, request, _) => ValueTask.FromResult(handler(caller, request)));

    /// <summary>The untyped form of <c>Serve</c>. Each method has at most one handler.</summary>
    public void Handle(PeerMethod method, PeerHandler handler) => _directory.Handle(method, handler);

    /// <summary>Accepts connections of the metadata lane from now on. The receiver disposes the stream.</summary>
    public void AcceptStreams(Action<PeerIdentity, Stream> taker) =>
        _directory.Streams = (peer, stream) => taker(peer, Track(peer.Broker, stream));

    /// <summary>Adds a status to the broker heartbeats. Both callbacks must be thread-safe, and not block.</summary>
    /// <param name="write">Called for each round of heartbeats. Returns how many of the 64 bytes it wrote.</param>
    /// <param name="received">Gets a peer's status, which is empty if it has none.</param>
    public void CarryStatus(Func<Span<byte>, int> write, Action<BrokerId, ReadOnlySpan<byte>> received) =>
        (_writeStatus, _statusReceived) = (write, received);

    /// <summary>Reports this broker's and the peer's cluster id at every handshake. Call before starting.</summary>
    public void ObserveClusters(Action<ClusterId, ClusterId> observer) => _context.ClusterObserver = observer;

    /// <summary>Adds the comparison to every handshake. Call before starting.</summary>
    public void CompareHistories(IPeerHistory history) => _context.History = history;

    /// <summary>Ends the sessions and metadata streams with a peer, so that they need a new handshake.</summary>
    public void Disconnect(BrokerId peer)
    {
        Find(peer)?.EndSessions();
        CloseInbound(peer);
        foreach ((Stream stream, StrongBox<BrokerId> remote) in _metadataStreams)
        {
            if (remote.Value == peer && _metadataStreams.Remove(stream))
                stream.Dispose();
        }
    }

    /// <summary>
    /// From now on, only these brokers can connect. Once it completes, no other broker can replicate to this one, or
    /// route a request to it. If there is such a broker, the admitted ones must redial too.
    /// </summary>
    public async Task AdmitOnlyAsync(IReadOnlyCollection<BrokerId> brokers)
    {
        _context.Admitted = brokers;
        BrokerId[] others = [.. _links.Select(each => each.Peer.Broker).Union(_context.Inbound.Keys).Except(brokers)];
        Array.ForEach(others, Disconnect);
        if (others.Length > 0)
            await _acceptor.CloseAllAsync();
    }

    /// <summary>Registers an observer of sessions.</summary>
    public void Observe(IPeerObserver observer)
    {
        lock (_gate)
            _observers = [.. _observers, observer];
    }

    /// <summary>
    /// Sets the brokers to keep sessions with, ignoring this one. Sessions with other brokers end, and a changed
    /// address is redialled.
    /// </summary>
    public void SetPeers(IReadOnlyList<PeerAddress> peers)
    {
        List<PeerLinks> started = [];
        List<PeerLinks> ended = [];
        lock (_gate)
        {
            if (_stopped)
                return;

            PeerAddress[] wanted = [.. peers.Where(peer => peer.Broker != Self.Broker).OrderBy(peer => peer.Broker)];
            ended.AddRange(_links.Where(link => !wanted.Contains(link.Peer)));
            foreach (PeerAddress peer in wanted.Where(peer => !_links.Any(link => link.Peer == peer)))
                started.Add(new PeerLinks(_context, this, peer));
            _links = [.. _links.Except(ended).Concat(started).OrderBy(link => link.Peer.Broker)];
        }

        foreach (PeerLinks links in ended)
            _ = links.StopAsync();
        foreach (PeerLinks links in started)
            links.Start();
    }

    /// <summary>
    /// Sets the cluster id after bootstrapping or joining, and sends it to every peer. Raft messages flow only
    /// afterwards.
    /// </summary>
    public void SetClusterId(ClusterId cluster)
    {
        _context.Self = _context.Self with { Cluster = cluster };
        foreach (PeerLinks links in _links)
            links.Announce();
    }

    /// <summary>The peer's identity, if there is a session with it.</summary>
    public PeerIdentity? SessionWith(BrokerId broker) => Find(broker)?.Main.Channel?.Remote;

    /// <summary>Whether the peer is disconnected, or has been silent much longer than it recently was.</summary>
    public bool IsOverdue(BrokerId broker) => _context.Inbound.GetValueOrDefault(broker)?.IsOverdue ?? true;

    /// <summary>The age of the oldest outstanding ping on the connections that carry new entries to a peer.</summary>
    /// <param name="pings">Whether to send a ping where none is outstanding, for the next samples.</param>
    public TimeSpan SampleDelay(BrokerId peer, bool pings) => Find(peer)?.SampleDelay(pings) ?? TimeSpan.Zero;

    /// <summary>Redials the connections for new entries that are delayed this long, discarding their queues.</summary>
    public void DropBacklogs(TimeSpan delay) => Array.ForEach(_links, links => links.DropBacklogs(delay));

    /// <inheritdoc/>
    public async ValueTask<PeerResult<TResponse>> SendAsync<TRequest, TResponse>(
        BrokerId peer, PeerCall<TRequest, TResponse> peerCall, TRequest request, TimeSpan timeout,
        CancellationToken token)
    {
        if (peerCall.RequiredLevel > 0 && ClusterLevel() < peerCall.RequiredLevel)
            return new(PeerCallStatus.UnknownMethod);
        ReadOnlyMemory<byte> body = peerCall.Request.Encode(request);
        PeerReply reply = await (peerCall.Path switch
        {
            PeerCallPath.Direct => CallDirectlyAsync(peer, peerCall.Method, body, timeout, token),
            PeerCallPath.Bulk => CallAsync(Find(peer)?.Bulk, peerCall.Method, body, timeout, token),
            PeerCallPath.Urgent => CallAsync(Find(peer)?.OpenUrgent(), peerCall.Method, body, timeout, token),
            _ => CallAsync(peer, peerCall.Method, body, timeout, token),
        });
        return peerCall.ResultOf(request, reply, peer, _context.Log);
    }

    /// <summary>The untyped form of <see cref="SendAsync"/> with <see cref="PeerCallPath.Any"/>.</summary>
    public ValueTask<PeerReply> CallAsync(
        BrokerId peer, PeerMethod method, ReadOnlyMemory<byte> body, TimeSpan timeout, CancellationToken token) =>
        Topology.RelayTo(peer) is var via && via != BrokerId.None
            ? _callRelay.CallAsync(via, peer, method, body, timeout, token)
            : CallDirectlyAsync(peer, method, body, timeout, token);

    /// <summary>The untyped form of <see cref="SendAsync"/> with <see cref="PeerCallPath.Direct"/>.</summary>
    public ValueTask<PeerReply> CallDirectlyAsync(
        BrokerId peer, PeerMethod method, ReadOnlyMemory<byte> body, TimeSpan timeout, CancellationToken token) =>
        CallAsync(Find(peer)?.Main, method, body, timeout, token);

    /// <summary>
    /// Opens a connection of the metadata lane to any broker at the address. The caller disposes the stream.
    /// </summary>
    /// <exception cref="PeerConnectionException">No broker is there, or it refused the connection.</exception>
    public ValueTask<(
        PeerIdentity Peer, Stream Stream)> OpenStreamAsync(HostAndPort address, CancellationToken token) =>
        OpenStreamAsync(BrokerId.None, address, token);

    /// <summary>Opens a connection of the metadata lane to one broker. The caller disposes the stream.</summary>
    /// <exception cref="PeerConnectionException">That broker is not there, or refused the connection.</exception>
    public async ValueTask<(PeerIdentity Peer, Stream Stream)> OpenStreamAsync(
        BrokerId broker, HostAndPort address, CancellationToken token)
    {
        (IPeerConnection connection, PeerIdentity peer) =
            await new PeerDialer(_context).DialAsync(broker, address, PeerLane.Metadata, token);
        return (peer, Track(peer.Broker, connection.DetachPolledStream()));
    }

    /// <summary>Accepts connections of the tunnel lane from now on. The receiver disposes the stream.</summary>
    public void AcceptTunnels(Action<PeerIdentity, Stream> receiver) => _directory.Tunnels = receiver;

    /// <summary>Opens a connection of the tunnel lane. The caller disposes the stream.</summary>
    /// <exception cref="PeerConnectionException">The broker is unreachable or refused the connection.</exception>
    public async Task<Stream> OpenTunnelAsync(BrokerId broker, HostAndPort address, CancellationToken token) =>
        (await _laneRelay.OpenAsync(broker, address, PeerLane.Tunnel, PeerTopology.MaxHops, token)).DetachStream();

    /// <summary>Accepts routing lanes from now on. The mesh closes each when its task ends or the mesh stops.</summary>
    public void AcceptRoutingLanes(Func<IPeerConnection, Task> serve) => _directory.RoutingLanes = serve;

    /// <summary>Opens a routing lane. The caller disposes the connection.</summary>
    /// <exception cref="PeerConnectionException">The broker is unreachable or refused the connection.</exception>
    public Task<IPeerConnection> OpenRoutingLaneAsync(BrokerId broker, HostAndPort address, CancellationToken token) =>
        _laneRelay.OpenAsync(broker, address, PeerLane.Routing, PeerTopology.MaxHops, token);

    public async ValueTask DisposeAsync()
    {
        PeerLinks[] links;
        lock (_gate)
        {
            if (_stopped)
                return;

            _stopped = true;
            links = _links;
        }

        _stopping.Cancel();
        if (_pings is not null)
            await _pings.DisposeAsync();
        if (_listener is not null)
            await _listener.DisposeAsync();
        await _acceptor.StopAsync();
        foreach (PeerLinks link in links)
            await link.StopAsync();
        await _accepting;
        _context.Metrics.Dispose();
        _stopping.Dispose();
    }

    /// <summary>Closes all inbound connections, as a network fault would. The peers redial.</summary>
    internal ValueTask ResetIncomingAsync() => _acceptor.CloseAllAsync();

    internal PeerLinkState? DirectLinkWith(BrokerId peer) => Find(peer) is { } links ? StateOf(links) : null;

    internal bool CanCallDirectly(BrokerId peer) => IsWorking(Find(peer)?.Main.Channel?.Activity);

    /// <summary>Numbers the senders of appends in turn, so that they spread evenly over the connections.</summary>
    internal int NewSender() => Interlocked.Increment(ref _senders) - 1;

    /// <inheritdoc cref="PeerLinks.OpenAppends"/>
    internal PeerChannel? OpenAppends(BrokerId peer, int sender, bool areLarge) =>
        Find(peer)?.OpenAppends(sender, areLarge);

    /// <inheritdoc cref="PeerLinks.SpreadsSmallAppends"/>
    internal bool SpreadsSmallAppends(BrokerId peer) => Find(peer)?.SpreadsSmallAppends == true;

    /// <summary>The connection for catch-up; null while it is down.</summary>
    internal PeerChannel? BulkChannel(BrokerId peer) => Find(peer)?.Bulk.Channel;

    internal void Deliver(IPeerMessageReceiver receiver) => _directory.Messages = receiver;

    /// <summary>Closes the connections on which a peer sends its messages and calls.</summary>
    internal void CloseInbound(BrokerId peer) => _ = _acceptor.CloseAsync(peer);

    /// <summary>
    /// Takes ownership of the frame. Drops it and returns false if there is no session or the queue is full.
    /// </summary>
    internal bool Send(BrokerId peer, PeerFrame frame, PeerLane lane)
    {
        PeerLinks? links = Find(peer);
        PeerChannel? channel = lane == PeerLane.Bulk ? links?.Bulk.Channel : links?.Main.Channel;
        if (channel is not null)
            return channel.TrySend(frame, isData: frame.Kind == PeerFrameKind.Entries);

        _context.Metrics.CountDropped();
        _context.Frames.Return(frame);
        return false;
    }

    /// <summary>Whether no frame of some peer was read for this long, although its data is waiting.</summary>
    internal bool HasUnreadData(TimeSpan silence)
    {
        foreach ((_, PeerActivity activity) in _context.Inbound)
        {
            if (activity.Silence > silence && activity.HasUnreadData)
                return true;
        }

        return false;
    }

    /// <summary>Sends a broker heartbeat to every connected peer.</summary>
    internal void SendBeats(TimeSpan backoff)
    {
        Span<byte> status = stackalloc byte[MaxBeatStatusBytes];
        status = status[..(_writeStatus?.Invoke(status) ?? 0)];
        uint round = _beats.Next();
        foreach (PeerLinks links in _links)
        {
            links.Main.Channel?.TrySend(BeatCodec.Write(
                _context.Frames.Begin(PeerFrameKind.Beat), backoff, round, _beats.EchoFor(links.Peer.Broker), status));
        }
    }

    /// <summary>Takes a peer's heartbeat. Returns false if that peer no longer receives this broker's.</summary>
    internal bool BeatReceived(PeerIdentity from, ReadOnlySpan<byte> header)
    {
        _statusReceived?.Invoke(from.Broker, BeatCodec.ReadStatus(header));
        if (BeatCodec.ReadRounds(header) is not (uint round, uint echo))
            return true;

        bool? isNew = _beats.Received(from.Broker, round, echo);
        if (isNew == true && Find(from.Broker)?.Main.Channel is { } outbound && outbound.Remote.Process == from.Process)
            outbound.Echoed();
        return isNew != false;
    }

    /// <summary>
    /// Restarts the session after an essential message was dropped, so that the peer notices the loss.
    /// </summary>
    internal void EndSession(BrokerId peer) => Find(peer)?.Main.EndSession();

    void IPeerObserver.SessionUp(PeerIdentity peer)
    {
        foreach (IPeerObserver observer in _observers)
            observer.SessionUp(peer);
    }

    void IPeerObserver.SessionDown(PeerIdentity peer)
    {
        foreach (IPeerObserver observer in _observers)
            observer.SessionDown(peer);
    }

    void IPeerObserver.ProcessGone(BrokerId broker, ProcessIncarnation process)
    {
        Topology.Forget(broker);
        foreach (IPeerObserver observer in _observers)
            observer.ProcessGone(broker, process);
    }

    private static ValueTask<PeerReply> CallAsync(
        PeerLink? link, PeerMethod method, ReadOnlyMemory<byte> body, TimeSpan timeout, CancellationToken token) =>
        link is { Channel: { } channel }
            ? link.Calls.CallAsync(channel, method, body, timeout, token)
            : ValueTask.FromResult(new PeerReply(PeerCallStatus.Unavailable, default));

    private Stream Track(BrokerId peer, Stream stream)
    {
        _metadataStreams.AddOrUpdate(stream, new(peer));
        return stream;
    }

    private PeerLinks? Find(BrokerId broker)
    {
        foreach (PeerLinks links in _links)
        {
            if (links.Peer.Broker == broker)
                return links;
        }

        return null;
    }

    private PeerLinkState StateOf(PeerLinks links)
    {
        (BrokerId peer, PeerChannel? channel) = (links.Peer.Broker, links.Main.Channel);
        return new PeerLinkState(
            peer, links.Peer.Address, IsWorking(channel?.Activity), IsWorking(_context.Inbound.GetValueOrDefault(peer)))
        {
            RoundTrip = channel?.Pings.RoundTrip,
            Failure = links.Main.Failure,
            HasStopped = links.Main.HasStopped,
            HasExited = links.HasExited,
        };
    }

    // Half of the time after which a connection is closed, so that a route exists before the broker session expires.
    private bool IsWorking(PeerActivity? connection) => connection?.Silence < _context.Options.SilenceLimit / 2;

    private void HeardOf(BrokerId broker) => Find(broker)?.Hurry();

    private void Ping()
    {
        foreach (PeerLinks links in _links)
            links.Ping();
        _ = _acceptor.CloseHalfOpenAsync();
        Topology.Tick();
    }
}
