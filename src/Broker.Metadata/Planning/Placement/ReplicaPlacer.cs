using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Metadata;

// Partition by partition, replica by replica, the next replica goes to the broker that comes first by:
//   1. sound before doubted before fenced; draining and cordoned ones are not looked at
//   2. the rack that has the fewest of this partition's replicas; for its first two, then the best leader rack
//   3. the fewest replicas of this topic on the broker, then on its rack (per broker of it)
//   4. the fewest partitions shared with the brokers already chosen, so that a stopped broker's load is spread widely
//   5. the fewest replicas of all topics (before 4 for the topic's last replicas), then the lowest id
// Taking the least loaded ones keeps brokers within one of each other wherever racks are equally large; where they are
// not, spread over racks wins over balance. Which replica leads is chosen afterwards (LeaderBalance).

/// <summary>Chooses brokers for new partitions: balanced, spread over racks, the same for the same image.</summary>
internal static class ReplicaPlacer
{
    /// <summary>
    /// Places <paramref name="count"/> partitions of <paramref name="topic"/>, or of a topic that is not there yet.
    /// A fenced broker is taken only where living ones don't suffice, and never for half of a partition's replicas
    /// or more: a new partition must be able to elect a leader. A draining or cordoned one is never taken.
    /// </summary>
    /// <param name="doubted">
    /// Live brokers to avoid, such as unreachable ones or those with a full disk: taken last, but before fenced ones.
    /// </param>
    public static Refusal? Place(
        ClusterImage image,
        TopicImage? topic,
        int count,
        int factor,
        IReadOnlySet<BrokerId> doubted,
        out ImmutableArray<ImmutableArray<BrokerId>> partitions) =>
        Place(image, topic, count, factor, doubted, LeaderRacks.Of(image, topic?.Configs), out partitions);

    /// <param name="isEssential">Draining and cordoned brokers are taken if the others are too few.</param>
    internal static Refusal? Place(
        ClusterImage image,
        TopicImage? topic,
        int count,
        int factor,
        IReadOnlySet<BrokerId> doubted,
        LeaderRacks racks,
        out ImmutableArray<ImmutableArray<BrokerId>> partitions,
        bool isEssential = false)
    {
        partitions = [];
        if (factor < 1 || factor > short.MaxValue)
        {
            return Refuse($"The replication factor must be 1 or more, or -1 for the default; not {factor}.");
        }

        BrokerRegistration[] takers = [.. image.Brokers.Values.Where(broker => image.TakesReplicas(broker.Id))];
        if (isEssential && factor > takers.Length && factor <= image.Brokers.Count)
        {
            doubted = doubted.Union(image.Brokers.Keys.Where(id => !image.TakesReplicas(id))).ToHashSet();
            takers = [.. image.Brokers.Values];
        }

        if (factor > takers.Length)
        {
            return Refuse(
                $"Replication factor {factor} cannot be reached: "
                + $"{CountText.Of(image.Brokers.Count, "broker is", "brokers are")} registered"
                + $"{Excluded(image, image.IsDraining, "are being drained")}"
                + $"{Excluded(image, image.IsCordoned, $"are cordoned by {ClusterImage.CordonConfig}")}.");
        }

        int alive = takers.Count(broker => broker.IsAlive);
        if (alive <= factor / 2)
        {
            return Refuse($"Replication factor {factor} needs a majority of its replicas online, but only {alive} "
                + "brokers are alive.");
        }

        var loads = new PlacementLoads(image, takers, topic, doubted, racks);
        var placed = new List<BrokerLoad[]>(count);
        for (int i = 0; i < count; i++)
        {
            placed.Add(loads.TakeReplicas(factor, count - i));
        }

        LeaderBalance.Arrange(placed, loads.Brokers);
        FollowerOrder.Arrange(placed);
        partitions = [.. placed.Select(replicas => replicas.Select(load => load.Id).ToImmutableArray())];
        return null;
    }

    private static string Excluded(ClusterImage image, Func<BrokerId, bool> isExcluded, string state) =>
        image.Brokers.Keys.Any(isExcluded)
            ? $", of which {string.Join(", ", image.Brokers.Keys.Where(isExcluded))} {state}"
            : "";

    private static Refusal Refuse(string message) => new(RefusalReason.InvalidReplicationFactor, message);
}
