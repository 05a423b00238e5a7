using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Controller.Liveness;
using Broker.Server.Network;
using Broker.Server.Security.Peers;

namespace Broker.Server.Node;

/// <summary>A broker's connections to its peers, and the peer liveness that is derived from them.</summary>
internal sealed class NodePeers : IAsyncDisposable
{
    public static readonly PeerCall<NoBody, NoBody> PresenceCall = new(
        PeerMethods.Presence, PeerCodec.Empty, PeerCodec.Empty);

    private static readonly TimeSpan TeardownPoll = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan CallerPoll = TimeSpan.FromMilliseconds(20);

    /// <summary>Longer than it takes the other brokers to replace a frozen leader.</summary>
    private static readonly TimeSpan FrozenAfter = TimeSpan.FromSeconds(1);

    private readonly TimeProvider _time;
    private readonly PeerRoutes _book;
    private readonly PeerDiscovery _discovery;
    private readonly HostAndPort _advertised;

    public NodePeers(
        NodeIdentity identity, ClusterId cluster, BrokerOptions options, BrokerEnvironment environment, PeerKeys? keys)
    {
        Admission = keys is null ? null : new PeerAdmission(options, keys, broker => Mesh!.SessionWith(broker));
        Mesh = new PeerMesh(
            new PeerIdentity(cluster, identity.Broker, identity.Incarnation, identity.Process),
            MeshOptionsOf(environment.Mesh, options),
            new PeerMeshEnvironment(
                environment.PeerNetwork, environment.Time, new Random(environment.Random.Next()), environment.Loggers)
            {
                NewMeter = environment.NewMeter,
                Authenticator = Admission,
            });
        _time = environment.Time;
        Sessions = new PeerSessions(environment.Time, options.Raft.BrokerSession);
        Statuses = new PeerStatuses(Mesh, environment.Time);
        Mesh.Observe(Sessions);
        Mesh.Serve(PresenceCall, (_, _) => default);
        _book = new PeerRoutes(Mesh, options.MetadataVoters);
        _discovery = new PeerDiscovery(Mesh, _book, Admission, environment.Time);
        _advertised = options.PeerAdvertised;
        Channel = new MeshMetadataChannel(Mesh, _book);
    }

    public PeerMesh Mesh { get; }

    /// <summary>Null if peers are not challenged.</summary>
    public PeerAdmission? Admission { get; }

    public PeerSessions Sessions { get; }

    public PeerStatuses Statuses { get; }

    public MeshMetadataChannel Channel { get; }

    /// <inheritdoc cref="PeerRoutes.Peers"/>
    public IReadOnlyList<PeerAddress> Addresses => _book.Peers;

    /// <summary>Starts listening, and returns the bound address with its actual port.</summary>
    /// <exception cref="ListenerException">The address is in use or not local.</exception>
    public HostAndPort Start(HostAndPort bind)
    {
        try
        {
            HostAndPort bound = Mesh.Start(bind);
            _discovery.Start(NodeListeners.WithPort(_advertised, bound));
            _book.Update(ClusterImage.Empty);
            return bound;
        }
        catch (PeerConnectionException refused)
        {
            throw new ListenerException(refused.Message, refused);
        }
    }

    /// <summary>Updates the connections to match the brokers in the image. One caller at a time.</summary>
    public void Follow(ClusterImage image)
    {
        Admission?.Follow(image);
        _book.Update(image);
    }

    /// <summary>Connects to a broker that the image may lack, if it has announced its address.</summary>
    public void Require(BrokerId broker) => _book.Require(broker);

    public bool HasSession(BrokerId broker) => Mesh.SessionWith(broker) is not null;

    /// <summary>Completes when the broker responds, its session ends, or the timeout expires.</summary>
    public async Task SignOfLifeAsync(BrokerId broker, TimeSpan patience, CancellationToken cancellation)
    {
        long start = _time.GetTimestamp();
        while (true)
        {
            PeerResult<NoBody> reply = await Mesh.SendAsync(broker, PresenceCall, default, patience, cancellation);

            // A session refuses calls for a while before its end is reported, and the caller relies on that report.
            bool isEnding = reply.Status == PeerCallStatus.Unavailable && Sessions.IsConnected(broker);
            if (!isEnding || _time.GetElapsedTime(start) >= patience)
                return;
            await Task.Delay(TeardownPoll, _time, cancellation);
        }
    }

    /// <summary>Pings the brokers that are silent for longer than usual, and returns those that stay so.</summary>
    public async Task<BrokerId[]> FindFrozenAsync(IEnumerable<BrokerId> brokers)
    {
        var pings = brokers.Where(broker => HasSession(broker) && Mesh.IsOverdue(broker)).ToDictionary(
            broker => broker,
            async broker => await Mesh.SendAsync(broker, PresenceCall, default, FrozenAfter, CancellationToken.None));
        List<BrokerId> frozen = [];
        foreach ((BrokerId broker, Task<PeerResult<NoBody>> ping) in pings)
        {
            if ((await ping).Status == PeerCallStatus.TimedOut)
                frozen.Add(broker);
        }

        return [.. frozen];
    }

    /// <summary>Waits for brokers of an existing cluster to dial this one. Returns none after the timeout.</summary>
    public async Task<BrokerId[]> FindClusterMembersAsync(
        BrokerId[] except, TimeSpan timeout, CancellationToken cancellation)
    {
        long start = _time.GetTimestamp();
        while (true)
        {
            BrokerId[] members =
                [.. Mesh.Callers.Where(peer => !peer.Cluster.IsEmpty).Select(peer => peer.Broker).Except(except)];
            if (members.Length > 0 || _time.GetElapsedTime(start) >= timeout)
                return members;
            await Task.Delay(CallerPoll, _time, cancellation);
        }
    }

    public async Task<bool> HasMetadataLeaderAsync(CancellationToken cancellation) =>
        (await Statuses.ExchangeAsync(cancellation)).Exists(peer => peer.Status.HasLeader);

    public ValueTask DisposeAsync()
    {
        _discovery.Dispose();
        return Mesh.DisposeAsync();
    }

    /// <summary>Each connection can hold a few MiB outside the budgets, and a descriptor at both ends.</summary>
    internal static int AppendConnectionsFor(ThreadCounts threads, ResourceLimits limits)
    {
        long affordable = Math.Min(limits.HeapBytes / (512 << 20), limits.Descriptors / 4096);
        return threads.ScalesWithHost ? (int)Math.Clamp(Math.Min(threads.GroupLoops / 4, affordable), 1, 8) : 1;
    }

    internal static PeerMeshOptions MeshOptionsOf(PeerMeshOptions nominal, BrokerOptions options) => nominal with
    {
        // A forwarded request, or a batch that an older broker appended, can be as large as a client's request.
        MaxFrameBytes = Math.Max(nominal.MaxFrameBytes, options.Requests.MaxRequestBytes + (1 << 20)),
        ControlQueueBytes = HeapShare.PeerControl.Of(options.Resources, nominal.ControlQueueBytes),
        DataQueueBytes = HeapShare.PeerData.Of(options.Resources, nominal.DataQueueBytes),
        AppendConnections = options.PeerAppendConnections > 0
            ? options.PeerAppendConnections
            : Math.Max(nominal.AppendConnections, AppendConnectionsFor(options.Threads, options.Resources)),
        ConnectTimeout = options.PeerConnectTimeout,
        HandshakeTimeout = options.PeerConnectTimeout,
        PendingHandshakes = options.Resources.PeerHandshakes,
    };
}
