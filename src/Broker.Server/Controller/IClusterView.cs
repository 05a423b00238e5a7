using Broker.Metadata;
using Broker.Model;
using Broker.Server.Partitions;

namespace Broker.Server.Controller;

/// <summary>
/// The cluster as this broker knows it now: the last image that it applied, overlaid with what its own replicas and
/// connections know of newer, so that a partition's failover need not wait for the metadata group. Any thread.
/// </summary>
public interface IClusterView
{
    BrokerId Self { get; }

    ClusterImage Image { get; }

    /// <summary>The metadata leader; while none is known any broker that lives, since each forwards; else
    /// none.</summary>
    BrokerId Controller { get; }

    /// <summary>None, with the newest epoch known, while nobody leads or the leader is known dead.</summary>
    LeaderView LeaderOf(TopicImage topic, int partition);

    /// <summary>
    /// The leader; while too few replicas can be reached to elect one, a replica that can: it goes on serving what it
    /// knows to be committed.
    /// </summary>
    LeaderView ReaderOf(TopicImage topic, int partition);

    /// <summary>Whether the partition has no reachable leader, or no reachable majority.</summary>
    bool IsOffline(TopicImage topic, int partition) => LeaderOf(topic, partition).Leader == BrokerId.None;

    /// <summary>Whether the metadata quorum may be committing changes beyond a network partition.</summary>
    bool MayMissChanges => false;

    /// <summary>
    /// The other replicas, if one of them may lead the partition on the far side of a network partition, the last known
    /// leader first. Empty unless the partition is offline and this broker would not learn of a leader.
    /// </summary>
    IReadOnlyList<LeaderView> PossibleLeaders(TopicImage topic, int partition) => [];

    /// <summary>
    /// Registered and running: not fenced, and its process not known to be gone. A broker that was fenced at its own
    /// request counts too, because it still leads the partitions that no other broker can take.
    /// </summary>
    bool IsAlive(BrokerId broker);

    /// <summary>Whether the broker is known to have a hung or slow disk.</summary>
    bool HasStalledDisk(BrokerId broker) => false;

    /// <summary>Alive, or lost not longer ago than <c>broker.session.timeout.ms</c>.</summary>
    bool WasAliveLately(BrokerId broker);

    /// <summary>
    /// Waits, for less than a second and only where something broke just now, until the leaders of these topics'
    /// partitions are such as a client can be sent to.
    /// </summary>
    ValueTask SettleAsync(IReadOnlyCollection<TopicImage> topics, CancellationToken cancellation);

    /// <summary>
    /// Linearizable: on return <see cref="Image"/> holds all that was committed before the call. False if no metadata
    /// leader could be asked within <paramref name="patience"/>.
    /// </summary>
    ValueTask<bool> BarrierAsync(TimeSpan patience, CancellationToken cancellation);
}
