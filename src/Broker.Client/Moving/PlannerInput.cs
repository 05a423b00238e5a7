using Broker.Client.Disks;
using Broker.Model;
using Broker.Model.Balancing;

namespace Broker.Client.Moving;

/// <summary>Turns what a client can see of a cluster into the input of the planner that the balancer uses.</summary>
internal static class PlannerInput
{
    public static ReplicaLayout Of(ClusterLayout layout)
    {
        Dictionary<TopicPartition, long> sizes = [];
        foreach ((TopicPartition name, long bytes) in layout.Disks.Disks.Values.SelectMany(disk => disk.Replicas))
            sizes[name] = layout.AreSizesKnown ? Math.Max(bytes, sizes.GetValueOrDefault(name)) : 0;
        var moves = layout.Moves.ToDictionary(move => new TopicPartition(move.Topic, move.Partition));
        HashSet<BrokerId> alive = [.. layout.Brokers.Select(broker => broker.Id)];

        return new ReplicaLayout(
            [.. layout.Brokers.Select(BrokerOf)],
            from topic in layout.Topics.OrderBy(topic => topic.Name, StringComparer.Ordinal)
            from partition in topic.Partitions
            let spec = PartitionOf(new TopicPartition(topic.Name, partition.Index), partition)
            select spec with { LeaderRacks = layout.LeaderRacks.GetValueOrDefault(topic.Name, []) },
            new BalanceLimits { DiskThreshold = layout.DiskThreshold });

        BrokerSpec BrokerOf(BrokerDescription broker)
        {
            DiskDescription? disk = layout.Disks.Disks.GetValueOrDefault(broker.Id);
            bool isSkipped = layout.Draining.Contains(broker.Id) || layout.InMaintenance.Contains(broker.Id)
                || disk?.IsCordoned == true;
            return new BrokerSpec(broker.Id, broker.Rack, isSkipped ? BrokerUse.Unavailable : BrokerUse.Active)
            {
                FreeBytes = disk?.UsableBytes ?? -1,
                TotalBytes = layout.AreSizesKnown ? disk!.TotalBytes : -1,
            };
        }

        PartitionSpec PartitionOf(TopicPartition name, PartitionDescription partition)
        {
            long bytes = sizes.GetValueOrDefault(name);
            if (!moves.TryGetValue(name, out ReassignmentDescription? move))
            {
                bool isFixed = layout.Pinned.Contains(name) || !partition.Replicas.All(alive.Contains);
                return new(name, partition.Replicas, bytes) { Mobility = isFixed ? Mobility.Fixed : Mobility.Free };
            }

            return new(name, [.. move.Replicas.Except(move.Removing)], bytes)
            {
                Mobility = Mobility.Fixed,
                Removing = move.Removing,
                Adding = [.. move.Adding.Select(broker => (
                    broker, layout.Disks.Disks.GetValueOrDefault(broker)?.Replicas.GetValueOrDefault(name) ?? 0))],
            };
        }
    }

    /// <summary>By topic and partition.</summary>
    public static IReadOnlyList<ReplicaMove> MovesOf(ReplicaLayout planned) =>
    [
        .. from move in planned.Moves().OrderBy(move => move.Partition.Topic, StringComparer.Ordinal)
            .ThenBy(move => move.Partition.Partition)
           select new ReplicaMove(move.Partition.Topic, move.Partition.Partition, move.To),
    ];
}
