using Broker.Model;
using Broker.Model.Balancing;

namespace Broker.Metadata;

/// <summary>Turns the image and the brokers' disk reports into the planner's input.</summary>
/// <param name="disks">A broker without a report is assumed to have disk space.</param>
internal sealed class ImageLayout(ClusterImage image, IReadOnlyDictionary<BrokerId, RoomReport> disks)
{
    public BalanceLimits Limits { get; init; } = BalanceLimits.Default;

    /// <summary>Bytes per second; idle partitions may be missing.</summary>
    public IReadOnlyDictionary<PartitionId, long>? Traffic { get; init; }

    /// <param name="isLeaving">Selects the brokers whose replicas are to be replaced.</param>
    /// <param name="isAvoided">Selects live brokers that must get no replicas.</param>
    public ReplicaLayout Build(Predicate<BrokerRegistration> isLeaving, Predicate<BrokerId>? isAvoided = null)
    {
        Dictionary<PartitionId, long> sizes = RoomReport.SizesOf(disks);
        return new ReplicaLayout(
            [.. image.Brokers.Values.Select(broker => SpecOf(broker, UseOf(broker)))],
            image.Topics.Values.SelectMany(topic => topic.Partitions.Select((_, i) => SpecOf(topic, i, sizes))),
            Limits);

        BrokerUse UseOf(BrokerRegistration broker) => isLeaving(broker) ? BrokerUse.Leaving
            : broker.Fenced || !image.TakesReplicas(broker.Id) || isAvoided?.Invoke(broker.Id) == true
                ? BrokerUse.Unavailable
                : BrokerUse.Active;
    }

    private BrokerSpec SpecOf(BrokerRegistration broker, BrokerUse use)
    {
        RoomReport? disk = disks.GetValueOrDefault(broker.Id);
        return new BrokerSpec(broker.Id, broker.Rack, use)
        {
            FreeBytes = disk?.Room ?? -1,
            TotalBytes = disk?.Capacity ?? -1,
        };
    }

    private PartitionSpec SpecOf(TopicImage topic, int index, Dictionary<PartitionId, long> sizes)
    {
        var id = new PartitionId(topic.Id, index);
        PartitionImage partition = topic.Partitions[index];
        var spec = new PartitionSpec(new(topic.Name, index), partition.Target, sizes.GetValueOrDefault(id))
        {
            Mobility = MobilityOf(partition),
            LeaderRacks = LeaderRacks.Of(image, topic.Configs).Names,
            Traffic = Traffic?.GetValueOrDefault(id) ?? 0,
        };
        return partition.Reassignment is null ? spec : spec with
        {
            Adding = [.. partition.Adding.Select(broker => (broker, Copied(broker)))],
            Removing = partition.Removing,
        };

        long Copied(BrokerId broker) => disks.GetValueOrDefault(broker)?.Replicas.GetValueOrDefault(id) ?? 0;
    }

    private Mobility MobilityOf(PartitionImage partition) =>
        partition.IsPinned || partition.Reassignment is not null || !partition.Replicas.All(image.IsAlive)
            ? Mobility.Fixed
            : partition.Replicas.All(partition.InSync.Contains) ? Mobility.Free : Mobility.Degraded;
}
