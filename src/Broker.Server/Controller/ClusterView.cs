using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller.Membership;
using Broker.Server.Partitions;

namespace Broker.Server.Controller;

/// <inheritdoc cref="IClusterView"/>
/// <param name="ownReplica">The leader that this broker's replica of a partition knows; null without a replica.</param>
internal sealed class ClusterView(
    BrokerId self,
    MetadataWatch watch,
    EndedProcesses gone,
    SilentBrokers silent,
    LeaderSettling settling,
    Func<PartitionId, LeaderView?> ownReplica,
    Predicate<BrokerId>? hasStalledDisk = null,
    IReachability? reach = null) : IClusterView
{
    private static readonly TimeSpan SplitBarrierTimeout = TimeSpan.FromSeconds(1);

    public BrokerId Self => self;

    public FormerLeaders FormerLeaders { get; } = new();

    public UnreportedLeaders UnreportedLeaders { get; } = new();

    public ClusterImage Image => watch.Image;

    public bool MayMissChanges => reach is { MayMissChanges: true };

    public IReadOnlyList<BrokerId> BeyondSplit => reach?.BeyondSplit ?? [];

    public bool IsInMinority => reach is { IsInMinority: true };

    public BrokerId Controller
    {
        get
        {
            if (BeyondSplit.Count > 0)
                return BrokerId.None;

            BrokerId leader = watch.Leadership.Leader;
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

        bool isAlive = IsAlive(known.Leader) || (replica == known && IsConnected(known.Leader))
            || (replica is null && MayHaveReturned(known.Leader));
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
        if (reach is null || (!reach.IsCutOff && MayElect(image)) || !IsOffline(topic, partition)
            || (ownReplica(id) is { } own && (IsAlive(own.Leader) || IsConnected(own.Leader))))
        {
            return [];
        }

        // A firewall can refuse connections too, so a broker that is cut off does not take that for a crash.
        BrokerId[] others =
            [.. image.Replicas.Where(each => each != self && (reach.IsCutOff || !reach.HasStopped(each)))];
        if (others.Length <= image.Replicas.Length / 2)
            return [];

        // A leader that steps down hints at another replica with the next epoch, and clients then ignore older ones.
        // With more than three replicas, that replica may be in the minority too.
        Term epoch = LeaderOf(topic, partition).Epoch;
        if (image.Replicas.Length > 3 && FormerLeaders.Contains(image.Leader, id, epoch))
            epoch = epoch.Next();
        return [.. others.OrderBy(each => each != image.Leader).Select(each => new LeaderView(each, epoch))];
    }

    public bool IsAlive(BrokerId broker) =>
        Image.Brokers.TryGetValue(broker, out BrokerRegistration? found)
        && ((found.IsAlive && !IsGone(found)) || reach?.IsImpaired(broker, found.Process) == true);

    public bool IsUnreachable(BrokerId broker) => reach?.IsUnreachable(broker) == true;

    public bool HasStalledDisk(BrokerId broker) => hasStalledDisk?.Invoke(broker) == true;

    public bool WasAliveLately(BrokerId broker) => IsAlive(broker) || silent.FellSilentLately(broker);

    public bool MayBeRunning(BrokerRegistration broker) => !IsGone(broker) && reach?.HasStopped(broker.Id) == false;

    public ValueTask SettleAsync(IReadOnlyCollection<TopicImage> topics, CancellationToken cancellation) =>
        settling.SettleAsync(this, topics, cancellation);

    public ValueTask<bool> BarrierAsync(TimeSpan patience, CancellationToken cancellation) =>
        watch.BarrierAsync(
            BeyondSplit.Count > 0 && patience > SplitBarrierTimeout ? SplitBarrierTimeout : patience, cancellation);

    /// <summary>Whether so few of a partition's replicas can be reached that no leader can be elected.</summary>
    internal bool HasLostMajority(PartitionId id) =>
        Image.FindPartition(id) is { } partition && !MayElect(partition);

    /// <summary>
    /// Whether this broker's replica was in sync when so many others exited that the partition can take no records.
    /// </summary>
    internal bool IsLastSurvivor(PartitionId id) =>
        reach is not null && Image.FindPartition(id) is { Reassignment: null } partition
        && partition.InSync.Contains(self) && !partition.InSync.Any(reach.IsUnreachable)
        && 2 * partition.Replicas.Count(reach.SawExit) >= partition.Replicas.Length;

    /// <summary>
    /// Whether this broker's replica, which follows that leader, may have stopped getting records. It learns little of
    /// its own lag: the leader reports the commit index only as far as the follower has acknowledged.
    /// </summary>
    internal bool MayLag(PartitionId id, LeaderView leader) => HasStalledDisk(self)
        || (leader.Leader != BrokerId.None && reach?.CanDial(leader.Leader) == false)
        || (Image.FindPartition(id) is { } partition && partition.Term == leader.Epoch
            && !partition.InSync.Contains(self));

    // During a reassignment, the image does not show which replicas are voters.
    private bool MayElect(PartitionImage partition) =>
        partition.Reassignment is not null
        || partition.Replicas.Count(CanBeReached) > partition.Replicas.Length / 2;

    private bool CanBeReached(BrokerId broker) =>
        broker == self || (IsAlive(broker) && (!silent.Contains(broker) || IsRelayed(broker)));

    // A broker that cannot call the controller is fenced, but its Raft groups may work.
    private bool IsConnected(BrokerId broker) => reach is not null && (broker == self || reach.CanDial(broker));

    // Without a metadata leader, a fenced broker stays fenced after its links have recovered.
    private bool MayHaveReturned(BrokerId broker) =>
        reach is { IsCutOff: true } && Image.Brokers.TryGetValue(broker, out BrokerRegistration? found)
        && !IsGone(found) && (reach.CanDial(broker) || IsRelayed(broker));

    // A firewall that rejects connections looks like the end of the process.
    private bool IsGone(BrokerRegistration broker) =>
        gone.Contains(broker.Id, broker.Process) && reach?.IsHeard(broker.Id, broker.Process) != true;

    private bool IsRelayed(BrokerId broker) =>
        Image.Brokers.TryGetValue(broker, out BrokerRegistration? found)
        && reach?.IsRelayed(broker, found.Process) == true;
}
