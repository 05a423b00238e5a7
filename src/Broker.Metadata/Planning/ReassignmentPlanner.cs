using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Metadata;

// A target may be replaced while replicas move, and a cancellation is nothing but the original target again: whoever
// has a replica, or may have got one, keeps it until the group's configuration has been seen to be the target, so that
// the group's leader can lead it anywhere from wherever it is.

/// <summary>Replicas of partitions are moved, and stop being moved.</summary>
internal static class ReassignmentPlanner
{
    /// <summary>
    /// What grants the wish, which is nothing (null) where it is granted already; or why not.
    /// </summary>
    public static Refusal? Reassign(
        ClusterImage image, ReassignmentWish wish, TopicDefaults defaults, out PartitionTarget? target)
    {
        target = null;

        if (image.FindTopic(wish.Topic) is not { } topic)
        {
            return new Refusal(RefusalReason.UnknownTopic, $"Topic '{wish.Topic}' does not exist.");
        }

        if ((uint)wish.Partition >= (uint)topic.Partitions.Count)
        {
            return new Refusal(
                RefusalReason.UnknownTopic,
                $"Topic '{wish.Topic}' has partitions 0 to {topic.Partitions.Count - 1}; partition {wish.Partition} "
                + "does not exist.");
        }

        if (wish.Pin == PinChange.Unpin)
        {
            return null;
        }

        PartitionImage partition = topic.Partitions[wish.Partition];
        Refusal? refusal = wish.Replicas is { } replicas
            ? CheckReplicas(image, topic, partition, replicas, defaults)
            : CheckCancellation(wish, partition);
        if (refusal is null && !Wanted(wish, partition).SequenceEqual(partition.Target))
        {
            target = new PartitionTarget(topic.Id, wish.Partition, Wanted(wish, partition));
        }

        return refusal;
    }

    /// <summary>
    /// One record of what leaders say is finished, as far as it tells the image something new.
    /// </summary>
    public static Plan Finish(ClusterImage image, IEnumerable<FinishedMove> moves)
    {
        ImmutableArray<FinishedMove> news =
        [
            .. moves.Distinct().Where(move =>
                image.FindPartition(new PartitionId(move.Topic, move.Partition))?.Reassignment?.At == move.At),
        ];
        return news.IsEmpty ? Plan.Nothing : Plan.Of(new ReassignmentsFinished(news));
    }

    private static ImmutableArray<BrokerId> Wanted(ReassignmentWish wish, PartitionImage partition) =>
        wish.Replicas ?? partition.Original;

    private static Refusal? CheckCancellation(ReassignmentWish wish, PartitionImage partition) =>
        partition.Reassignment is null
            ? new Refusal(
                RefusalReason.NoReassignmentInProgress,
                $"No reassignment of {wish.Topic}/{wish.Partition} is in progress: there is nothing to cancel.")
            : null;

    private static Refusal? CheckReplicas(
        ClusterImage image,
        TopicImage topic,
        PartitionImage partition,
        ImmutableArray<BrokerId> replicas,
        TopicDefaults defaults)
    {
        if (replicas.IsEmpty)
        {
            return Refuse("A partition must have at least one replica; to cancel a reassignment, pass null.");
        }

        if (replicas.Distinct().Count() != replicas.Length)
        {
            return Refuse($"The replica list {string.Join(", ", replicas)} contains a broker twice.");
        }

        int least = topic.Configs.ContainsKey(TopicConfigTable.MinInSyncReplicas)
            ? topic.Settings.MinInSyncReplicas
            : defaults.MinInSyncReplicas;
        if (replicas.Length < least)
        {
            return Refuse(
                $"{CountText.Of(replicas.Length, "replica is", "replicas are")} too few for '{topic.Name}', whose "
                + $"{TopicConfigTable.MinInSyncReplicas} is {least}: assign more replicas, or lower that config "
                + "first.");
        }

        // A topic that is older than its team's minimum can still be moved.
        bool shrinks = replicas.Length < partition.Target.Length;
        return (shrinks ? TeamPlanner.CheckReplicas(image, topic.Name, replicas.Length) : null)
            ?? CheckBrokers(image, partition, replicas);
    }

    // Who is to get a replica has to be there for it, and a majority, or the group could not go over to them.
    private static Refusal? CheckBrokers(
        ClusterImage image, PartitionImage partition, ImmutableArray<BrokerId> replicas)
    {
        foreach (BrokerId replica in replicas)
        {
            if (!image.Brokers.TryGetValue(replica, out BrokerRegistration? broker))
            {
                return Refuse(
                    $"Broker {replica} is not registered; the brokers are {string.Join(", ", image.Brokers.Keys)}.");
            }

            bool isNew = !partition.Replicas.Contains(replica);
            if (isNew && broker.Fenced)
            {
                return Refuse($"Broker {replica} is down or unreachable: start it, or choose another.");
            }

            if (isNew && broker.IsDraining)
            {
                return Refuse(DrainPlanner.GetsNone(replica));
            }
        }

        int alive = replicas.Count(image.IsAlive);
        return alive > replicas.Length / 2
            ? null
            : Refuse($"Of brokers {string.Join(", ", replicas)} only {CountText.Of(alive, "is", "are")} alive, which "
                + "is not a majority. Start the others first.");
    }

    private static Refusal Refuse(string message) => new(RefusalReason.InvalidReplicaAssignment, message);
}
