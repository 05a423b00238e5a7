using System.Collections.Concurrent;
using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>The state and dependencies that all parts of a mesh share.</summary>
internal sealed class PeerMeshContext(PeerIdentity self, PeerMeshOptions options, PeerMeshEnvironment environment)
{
    private volatile PeerIdentity _self = self;

    public PeerIdentity Self
    {
        get => _self;
        set => _self = value;
    }

    public PeerMeshOptions Options { get; } = options;

    public PeerFramePool Frames { get; } = new();

    /// <summary>Receives this broker's and the peer's cluster id at every authenticated handshake.</summary>
    public Action<ClusterId, ClusterId>? ClusterObserver { get; set; }

    /// <summary>The activity of each peer's inbound main connection, which carries its replication traffic.</summary>
    public ConcurrentDictionary<BrokerId, PeerActivity> Inbound { get; } = [];

    /// <summary>The timestamp at which each peer last closed its inbound main connection in order.</summary>
    public ConcurrentDictionary<BrokerId, long> InboundClosedAt { get; } = [];

    public IPeerHistory? History { get; set; }

    /// <summary>The only brokers that may connect; null for all.</summary>
    public IReadOnlyCollection<BrokerId>? Admitted
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public DuplicateProcesses Duplicates { get; } =
        new(options.SilenceLimit, environment.Time, environment.Loggers.CreateLogger<PeerMesh>());

    public PeerVersions Versions { get; } = new(options.SilenceLimit, environment.Time);

    public LoggedRejections Refusals { get; } = new();

    public PeerMetrics Metrics { get; } = new(self.Broker, environment.NewMeter("Broker.Replication"));

    public IPeerNetwork Network => environment.Network;

    public IPeerAuthenticator? Authenticator => environment.Authenticator;

    public TimeProvider Time => environment.Time;

    public ILogger Log { get; } = environment.Loggers.CreateLogger<PeerMesh>();

    /// <summary>Returns a random delay between half of the given one and all of it.</summary>
    public TimeSpan Jitter(TimeSpan delay)
    {
        lock (environment.Random)
            return delay * (0.5 + (0.5 * environment.Random.NextDouble()));
    }

    public void ObserveVersion(PeerIdentity peer, int newest)
    {
        if (peer.Broker != Self.Broker && Handshake.ClusterMismatch(Self, peer) is null)
            Versions.Observe(peer, newest);
    }

    /// <summary>Brokers exchange Raft messages only once both know that they belong to the same cluster.</summary>
    public bool IsOfThisCluster(PeerIdentity other) => !other.Cluster.IsEmpty && other.Cluster == Self.Cluster;
}
