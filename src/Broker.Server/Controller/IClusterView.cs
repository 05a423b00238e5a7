using Broker.Metadata;
using Broker.Model;
using Broker.Server.Partitions;

namespace Broker.Server.Controller;

/// <summary>
/// This broker's current view of the cluster: its latest metadata image, overlaid with newer facts from its own
/// replicas and connections, so that a partition's failover need not wait for the metadata quorum. Thread-safe.
/// </summary>
internal interface IClusterView
{
    BrokerId Self { get; }

    ClusterImage Image { get; }

    /// <summary>
    /// The metadata leader. If none is known, any live broker, since all of them forward requests; otherwise None.
    /// Also None while there are brokers <see cref="BeyondSplit"/>.
    /// </summary>
    BrokerId Controller { get; }

    /// <summary>The metadata leader as this broker last heard of it; None if it knows none.</summary>
    BrokerId MetadataLeader => Controller;

    /// <summary>
    /// The partition's leader. None, with the newest known epoch, if there is none or it is known dead.
    /// </summary>
    LeaderView LeaderOf(TopicImage topic, int partition);

    /// <summary>
    /// The broker to fetch from: the leader or, while too few replicas are reachable to elect one, a reachable replica,
    /// which keeps serving the records that it knows to be committed.
    /// </summary>
    LeaderView ReaderOf(TopicImage topic, int partition);

    /// <summary>Whether the partition has no reachable leader, or no reachable majority.</summary>
    bool IsOffline(TopicImage topic, int partition) => LeaderOf(topic, partition).Leader == BrokerId.None;

    /// <summary>Whether the metadata quorum may be committing changes beyond a network partition.</summary>
    bool MayMissChanges => false;

    /// <summary>
    /// The unreachable brokers, if this one has no metadata leader and they are enough to have one. Otherwise empty.
    /// </summary>
    IReadOnlyList<BrokerId> BeyondSplit => [];

    /// <summary>
    /// Whether most of the cluster may be working without this broker, so that its clients should use another one.
    /// Never during an election, or because the other brokers have exited on hosts that still respond.
    /// </summary>
    bool IsInMinority => false;

    /// <summary>Whether no route to the broker works, and nothing shows that its process has exited.</summary>
    bool IsUnreachable(BrokerId broker) => false;

    /// <summary>
    /// The other replicas, if one of them may lead the partition on the far side of a network partition. Those that
    /// this broker cannot reach come first, beginning with the last known leader. Empty unless the partition is offline
    /// and this broker would not learn of a leader.
    /// </summary>
    IReadOnlyList<LeaderView> PossibleLeaders(TopicImage topic, int partition) => [];

    /// <summary>
    /// Registered and running: not fenced, and its process not known to be gone. A broker that was fenced at its own
    /// request counts too, because it still leads the partitions that no other broker can take.
    /// </summary>
    bool IsAlive(BrokerId broker);

    /// <inheritdoc cref="Liveness.PeerVerdict.HasExited"/>
    internal bool HasExited(BrokerId broker) => false;

    /// <summary>Whether the broker is known to have a hung or slow disk, or to be demoted.</summary>
    bool HasStalledDisk(BrokerId broker) => false;

    /// <summary>Whether the broker is alive, or disconnected at most <c>broker.session.timeout.ms</c> ago.</summary>
    bool WasAliveLately(BrokerId broker);

    /// <summary>False if the broker's process is known to have stopped. Otherwise clients may still reach it.</summary>
    bool MayBeRunning(BrokerRegistration broker) => false;

    /// <summary>
    /// Waits until the partitions of these topics have leaders that clients can be sent to. Pings the leaders and, only
    /// right after a peer session has ended, waits for elections. Takes less than a second.
    /// </summary>
    ValueTask SettleAsync(IReadOnlyCollection<TopicImage> topics, CancellationToken cancellation);

    /// <summary>
    /// Linearizable: on return, <see cref="Image"/> includes everything that was committed before the call. Returns
    /// false if no metadata leader responded within <paramref name="patience"/>.
    /// </summary>
    ValueTask<bool> BarrierAsync(TimeSpan patience, CancellationToken cancellation);
}
