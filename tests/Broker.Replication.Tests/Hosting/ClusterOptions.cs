using Broker.Raft;
using Broker.Storage;

namespace Broker.Replication.Tests.Hosting;

internal sealed record ClusterOptions
{
    public int Brokers { get; init; } = 3;

    /// <summary>So many of them, the first, vote from the start; the others have a replica all the same.</summary>
    public int Voters { get; init; } = 3;

    /// <summary>
    /// Short ticks, so that tests need not wait; but 1 to 2 s without a sign of life before anybody campaigns: a leader
    /// whose process waits for a busy processor is no fault that a test asked for.
    /// </summary>
    public ReplicaHostOptions Host { get; init; } = new()
    {
        Tick = TimeSpan.FromMilliseconds(20),
        Raft = new RaftOptions { ElectionTicks = 50 },
    };

    /// <summary>Whether an exception ends only its replica. Otherwise it is fatal.</summary>
    public bool IsolatesFailures { get; init; }

    public PeerMeshOptions Mesh { get; init; } = PeerMeshOptions.Default;

    public IPeerNetwork Network { get; init; } = new TcpPeerNetwork();

    public LogOptions Log { get; init; } = LogOptions.Default;

    public long TailCacheBytes { get; init; } = 16 << 20;
}
