using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller.Liveness;
using Broker.Server.Controller.Membership;
using Broker.Server.Partitions;

namespace Broker.Server.Controller;

/// <inheritdoc cref="IClusterView"/>
/// <param name="ownReplica">The leader that this broker's replica of a partition knows; null without a replica.</param>
internal sealed class ClusterView(
    BrokerId self,
    MetadataWatch watch,
    ILiveness liveness,
    LeaderSettling settling,
    Func<PartitionId, LeaderView?> ownReplica,
    Predicate<BrokerId>? hasStalledDisk = null) : IClusterView
{
    private static readonly TimeSpan SplitBarrierTimeout = TimeSpan.FromSeconds(1);

    public BrokerId Self => self;

    public FormerLeaders FormerLeaders { get; private init; } = new();

    public UnreportedLeaders UnreportedLeaders { get; private init; } = new();

    public ClusterImage Image => watch.Image;

    public bool MayMissChanges => liveness.Own.MayMissChanges;

    public IReadOnlyList<BrokerId> BeyondSplit => liveness.Own.BeyondSplit;

    public bool IsInMinority => liveness.Own.IsInMinority;

    public BrokerId MetadataLeader => watch.Leadership.Leader;

    public BrokerId Controller
    {
        get
        {
            if (BeyondSplit.Count > 0)
                return BrokerId.None;

            BrokerId leader = MetadataLeader;
            if (leader != BrokerId.None && (leader == self || IsAlive(leader)))
                return leader;

            // Prefer another broker: if this one is cut off, it will never learn of a leader.
            return Image.Brokers.Keys.Where(IsAlive).OrderBy(broker => broker == self).FirstOrDefault(BrokerId.None);
        }
    }

    public LeaderView LeaderOf(TopicImage topic, int partition)
    {
        PartitionImage image = topic.Partitions[partition];
        var id = new PartitionId(topic.Id, partition);
        LeaderView known = UnreportedLeaders.Newest(id, new LeaderView(image.Leader, image.Term));
        LeaderView? replica = ownReplica(id);
        if (replica is { } own
            && (own.Epoch > known.Epoch || (own.Epoch == known.Epoch && known.Leader == BrokerId.None)))
        {
            known = own;
        }

        bool isAlive = replica == known ? MayStillLead(known.Leader) : IsAlive(known.Leader);
        return isAlive && !FormerLeaders.Contains(known.Leader, id, known.Epoch)
            ? known
            : known with { Leader = BrokerId.None };
    }

    public LeaderView ReaderOf(TopicImage topic, int partition)
    {
        LeaderView leader = LeaderOf(topic, partition);
        if (leader.Leader != BrokerId.None && CanBeReached(leader.Leader))
            return leader;

        PartitionImage image = topic.Partitions[partition];
        if (MayElect(image))
            return leader;

        LeaderView? own = ownReplica(new PartitionId(topic.Id, partition));
        BrokerId reader = own is null
            ? image.Replicas.FirstOrDefault(replica => replica != self && CanBeReached(replica), BrokerId.None)
            : self;
        return reader == BrokerId.None || own is { } known && known.Leader != BrokerId.None
            ? leader
            : leader with { Leader = reader };
    }

    public bool IsOffline(TopicImage topic, int partition) =>
        !CanBeReached(LeaderOf(topic, partition).Leader) || !MayElect(topic.Partitions[partition]);

    public IReadOnlyList<LeaderView> PossibleLeaders(TopicImage topic, int partition)
    {
        PartitionImage image = topic.Partitions[partition];
        var id = new PartitionId(topic.Id, partition);
        bool isCutOff = liveness.Own.IsCutOff;
        if ((!isCutOff && ReachesMost(image.Original) && ReachesMost(image.Target)) || !IsOffline(topic, partition)
            || (ownReplica(id) is { } own && MayStillLead(own.Leader)))
        {
            return [];
        }

        // A firewall can refuse connections too, so a broker that is cut off does not take that for a crash.
        BrokerId[] others = [.. image.Replicas.Where(
            each => each != self && (isCutOff || liveness.Of(each).Contact > PeerContact.Refused))];
        if (others.Length <= image.Replicas.Length / 2)
            return [];

        // A leader that steps down hints at another replica with the next epoch, and clients then ignore older ones.
        // With more than three replicas, that replica may be in the minority too.
        Term epoch = LeaderOf(topic, partition).Epoch;
        if (image.Replicas.Length > 3 && FormerLeaders.Contains(image.Leader, id, epoch))
            epoch = epoch.Next();
        return [.. others.OrderBy(CanBeReached).ThenBy(each => each != image.Leader)
            .Select(each => new LeaderView(each, epoch))];
    }

    public bool IsAlive(BrokerId broker) => liveness.Of(broker).IsAlive;

    public bool IsUnreachable(BrokerId broker) => liveness.Of(broker).IsUnreachable;

    public bool HasExited(BrokerId broker) => liveness.Of(broker).HasExited;

    public bool HasStalledDisk(BrokerId broker) => hasStalledDisk?.Invoke(broker) == true;

    public bool WasAliveLately(BrokerId broker) => liveness.Of(broker).IsListed;

    public bool MayBeRunning(BrokerRegistration broker) => liveness.Of(broker.Id).MayBeRunning;

    public ValueTask SettleAsync(IReadOnlyCollection<TopicImage> topics, CancellationToken cancellation) =>
        settling.SettleAsync(this, topics, cancellation);

    public ValueTask<bool> BarrierAsync(TimeSpan patience, CancellationToken cancellation) =>
        watch.BarrierAsync(
            BeyondSplit.Count > 0 && patience > SplitBarrierTimeout ? SplitBarrierTimeout : patience, cancellation);

    /// <summary>A view for one pass over many partitions, which checks each broker once. Not thread-safe.</summary>
    internal ClusterView ForOnePass() =>
        new(self, watch, new LivenessSnapshot(liveness), settling, ownReplica, hasStalledDisk)
        {
            FormerLeaders = FormerLeaders,
            UnreportedLeaders = UnreportedLeaders,
        };

    /// <summary>Whether so few of a partition's replicas can be reached that no leader can be elected.</summary>
    internal bool HasLostMajority(PartitionId id) =>
        Image.FindPartition(id) is { } partition && !MayElect(partition);

    /// <summary>
    /// Whether this broker's replica was in sync when so many others exited that the partition can take no records.
    /// </summary>
    internal bool IsLastSurvivor(PartitionId id) =>
        Image.FindPartition(id) is { Reassignment: null } partition
        && partition.InSync.Contains(self) && !partition.InSync.Any(IsUnreachable)
        && 2 * partition.Replicas.Count(each => liveness.Of(each).Contact == PeerContact.SeenToExit)
            >= partition.Replicas.Length;

    /// <summary>
    /// Whether this broker's replica, which follows that leader, may have stopped getting records. It learns little of
    /// its own lag: the leader reports the commit index only as far as the follower has acknowledged.
    /// </summary>
    internal bool MayLag(PartitionId id, LeaderView leader) => HasStalledDisk(self)
        || (leader.Leader != BrokerId.None && liveness.Of(leader.Leader).Contact < PeerContact.OneWay)
        || (Image.FindPartition(id) is { } partition && partition.Term == leader.Epoch
            && !partition.InSync.Contains(self));

    // During a reassignment, the image does not show which replicas are voters.
    private bool MayElect(PartitionImage partition) =>
        partition.Reassignment is not null || ReachesMost(partition.Replicas);

    private bool ReachesMost(ImmutableArray<BrokerId> replicas)
    {
        int reachable = 0;
        foreach (BrokerId replica in replicas)
            reachable += CanBeReached(replica) ? 1 : 0;
        return reachable > replicas.Length / 2;
    }

    private bool CanBeReached(BrokerId broker) => broker == self || liveness.Of(broker).State > PeerState.Silent;

    // For the leader of a local replica. A broker that cannot call the controller is fenced, but its groups may work.
    private bool MayStillLead(BrokerId broker) =>
        liveness.Of(broker) is { IsAlive: true } or { Contact: >= PeerContact.OneWay };
}
