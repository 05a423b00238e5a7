using Broker.Client;
using Broker.Client.Moving;
using Broker.Model;

namespace Broker.Cli.Commands.Topics;

/// <summary>Gives a topic's partitions another number of replicas, without moving any that stay. Pure.</summary>
internal static class ReplicationFactorPlan
{
    /// <summary>Holds a missing replica, so that the decommission planner chooses a real broker for it.</summary>
    private static readonly BrokerId Placeholder = new(int.MaxValue);

    /// <param name="topic">None of its partitions is being reassigned.</param>
    /// <exception cref="UsageException">There are too few brokers, or too little disk space.</exception>
    public static IReadOnlyList<ReplicaMove> Make(TopicDescription topic, int factor, ClusterLayout layout)
    {
        Dictionary<int, List<BrokerId>> targets = topic.Partitions.ToDictionary(p => p.Index, p => p.Replicas.ToList());
        Shrink(topic, targets, factor, layout);
        while (targets.Values.Any(replicas => replicas.Count < factor))
            AddOne(topic, targets, factor, layout);

        var copies =
            from partition in topic.Partitions
            from broker in targets[partition.Index].Except(partition.Replicas)
            group layout.Disks.SizeOf(new TopicPartition(topic.Name, partition.Index)) by broker;
        if (copies.FirstOrDefault(sizes => !layout.Disks.HasRoom(sizes.Key, sizes.Sum())) is { } full)
            throw new UsageException($"broker {full.Key} lacks the disk space for {full.Sum()} more bytes");

        return
        [
            .. topic.Partitions.Where(partition => partition.Replicas.Count != factor)
                .Select(partition => new ReplicaMove(topic.Name, partition.Index, targets[partition.Index])),
        ];
    }

    private static void AddOne(
        TopicDescription topic, Dictionary<int, List<BrokerId>> targets, int factor, ClusterLayout layout)
    {
        TopicDescription planned = topic with
        {
            Partitions =
            [
                .. from partition in topic.Partitions
                   let replicas = targets[partition.Index]
                   select partition with { Replicas = replicas.Count < factor ? [.. replicas, Placeholder] : replicas },
            ],
        };
        try
        {
            ClusterLayout next = layout with { Topics = [.. layout.Topics.Where(t => t.Name != topic.Name), planned] };
            ILookup<int, BrokerId> chosen = DrainPlan.Make(Placeholder, next)
                .SelectMany(move => move.Replicas, (move, broker) => (move.Partition, Broker: broker))
                .ToLookup(each => each.Partition, each => each.Broker);
            foreach ((int index, List<BrokerId> replicas) in targets.Where(each => each.Value.Count < factor))
                replicas.Add(chosen[index].Except(replicas).Single());
        }
        catch (NoRoomException)
        {
            int hosts = layout.Brokers.Count(broker => !layout.Draining.Contains(broker.Id));
            throw new UsageException(hosts < factor
                ? $"a replication factor of {factor} needs {factor} brokers, but only {hosts} can take replicas"
                : $"too few brokers have disk space for {factor} replicas of '{topic.Name}': free some, or add one");
        }
    }

    /// <summary>Drops unhealthy replicas first. Keeps the rack spread and the preferred leader.</summary>
    private static void Shrink(
        TopicDescription topic, Dictionary<int, List<BrokerId>> targets, int factor, ClusterLayout layout)
    {
        var racks = new RackMap(layout.Brokers.Select(broker => (broker.Id, broker.Rack)));
        Dictionary<BrokerId, int> load = targets.Values.SelectMany(each => each).CountBy(id => id).ToDictionary();
        foreach (PartitionDescription partition in topic.Partitions)
        {
            List<BrokerId> replicas = targets[partition.Index];
            while (replicas.Count > factor)
            {
                BrokerId dropped = replicas.MaxBy(broker => (
                    partition.Offline.Contains(broker),
                    !partition.InSync.Contains(broker),
                    layout.Draining.Contains(broker),
                    replicas.Count(other => racks.AreTogether(other, broker)),
                    layout.LeaderRacks.GetValueOrDefault(topic.Name, []).TakeWhile(
                        rack => !layout.Brokers.Any(each => each.Id == broker && each.Rack == rack)).Count(),
                    broker != replicas[0],
                    load[broker]));
                replicas.Remove(dropped);
                load[dropped]--;
            }
        }
    }
}
