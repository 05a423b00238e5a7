using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller.Membership;
using Broker.Server.Partitions;

namespace Broker.Server.Controller;

/// <inheritdoc cref="IClusterView"/>
/// <param name="ownReplica">What this broker's replica of a partition knows of its leader; null if it has none.</param>
internal sealed class ClusterView(
    BrokerId self,
    MetadataWatch watch,
    GoneProcesses gone,
    SilentBrokers silent,
    LeaderSettling settling,
    Func<PartitionId, LeaderView?> ownReplica,
    Predicate<BrokerId>? hasStalledDisk = null,
    IReachability? reach = null) : IClusterView
{
    public BrokerId Self => self;

    public FormerLeaders FormerLeaders { get; } = new();

    public ClusterImage Image => watch.Image;

    public bool IsCutOff => reach is { IsCutOff: true };

    public BrokerId Controller
    {
        get
        {
            BrokerId leader = watch.Leadership.Leader;
            if (leader != BrokerId.None && (leader == self || IsAlive(leader)))
                return leader;

            // Rather not this one: cut off from the others, it would never hear of a leader.
            return Image.Brokers.Keys.Where(IsAlive).OrderBy(broker => broker == self).FirstOrDefault(BrokerId.None);
        }
    }

    public LeaderView LeaderOf(TopicImage topic, int partition)
    {
        PartitionImage image = topic.Partitions[partition];
        var known = new LeaderView(image.Leader, image.Term);
        var id = new PartitionId(topic.Id, partition);
        if (ownReplica(id) is { } own
            && (own.Epoch > known.Epoch || (own.Epoch == known.Epoch && known.Leader == BrokerId.None)))
        {
            known = own;
        }

        return IsAlive(known.Leader) && !FormerLeaders.Contains(known.Leader, id, known.Epoch)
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

    public IReadOnlyList<BrokerId> PossibleLeaders(TopicImage topic, int partition)
    {
        PartitionImage image = topic.Partitions[partition];
        if (reach is null || (!reach.IsCutOff && MayElect(image))
            || (ownReplica(new PartitionId(topic.Id, partition)) is { } own && IsAlive(own.Leader)))
        {
            return [];
        }

        // A firewall can refuse connections too, so a broker that is cut off does not take that for a crash.
        BrokerId[] others =
            [.. image.Replicas.Where(each => each != self && (reach.IsCutOff || !reach.HasStopped(each)))];
        return others.Length > image.Replicas.Length / 2 ? [.. others.OrderBy(each => each != image.Leader)] : [];
    }

    public bool IsAlive(BrokerId broker) =>
        Image.Brokers.TryGetValue(broker, out BrokerRegistration? found)
        && ((found.IsAlive && !IsGone(found)) || reach?.IsImpaired(broker, found.Process) == true);

    public bool HasStalledDisk(BrokerId broker) => hasStalledDisk?.Invoke(broker) == true;

    public bool WasAliveLately(BrokerId broker) => IsAlive(broker) || silent.FellSilentLately(broker);

    public ValueTask SettleAsync(IReadOnlyCollection<TopicImage> topics, CancellationToken cancellation) =>
        settling.SettleAsync(this, topics, cancellation);

    public ValueTask<bool> BarrierAsync(TimeSpan patience, CancellationToken cancellation) =>
        watch.BarrierAsync(patience, cancellation);

    /// <summary>Whether so few of a partition's replicas can be reached that no leader can be elected.</summary>
    internal bool HasLostMajority(PartitionId id) =>
        Image.FindPartition(id) is { } partition && !MayElect(partition);

    /// <summary>
    /// Whether this broker's replica, which follows that leader, may have stopped getting records. It learns little of
    /// its own lag: the leader reports the commit index only as far as the follower has acknowledged.
    /// </summary>
    internal bool MayLag(PartitionId id, LeaderView leader) => HasStalledDisk(self)
        || (leader.Leader != BrokerId.None && reach?.CanDial(leader.Leader) == false)
        || (Image.FindPartition(id) is { } partition && partition.Term == leader.Epoch
            && !partition.InSync.Contains(self));

    // While replicas move, the image does not say which of them vote.
    private bool MayElect(PartitionImage partition) =>
        partition.Reassignment is not null
        || partition.Replicas.Count(CanBeReached) > partition.Replicas.Length / 2;

    private bool CanBeReached(BrokerId broker) =>
        broker == self || (IsAlive(broker) && (!silent.Contains(broker) || IsRelayed(broker)));

    // A firewall that rejects connections looks like the end of the process.
    private bool IsGone(BrokerRegistration broker) =>
        gone.Contains(broker.Id, broker.Process) && reach?.IsHeard(broker.Id, broker.Process) != true;

    private bool IsRelayed(BrokerId broker) =>
        Image.Brokers.TryGetValue(broker, out BrokerRegistration? found)
        && reach?.IsRelayed(broker, found.Process) == true;
}
