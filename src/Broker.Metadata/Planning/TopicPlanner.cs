using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>Topics come, grow and go.</summary>
internal static class TopicPlanner
{
    /// <summary>One <see cref="TopicCreated"/>, or why not.</summary>
    /// <param name="doubted">Brokers that get replicas only where others don't suffice.</param>
    public static Plan Create(
        ClusterImage image, TopicWish wish, TopicDefaults defaults, IReadOnlySet<BrokerId> doubted)
    {
        if (TopicNames.Check(wish.Name) is { } badName)
        {
            return badName;
        }

        if (image.Topics.ContainsKey(wish.Name))
        {
            return Plan.Refuse(RefusalReason.TopicAlreadyExists, $"Topic '{wish.Name}' already exists.");
        }

        Refusal? refusal = TopicConfigTable.Check(wish.Configs, out ImmutableSortedDictionary<string, string> configs)
            ?? ExtendedTopicConfigs.Validate(configs)
            ?? QueueConfigs.Validate(image, wish.Name, configs)
            ?? TieringConfigs.Validate(wish.Name, wasEnabled: false, configs, defaults)
            ?? CheckDurability(wish.Name, configs)
            ?? TopicNames.CheckCollision(image, wish.Name);
        if (refusal is not null)
        {
            return refusal;
        }

        int minFactor = TeamPlanner.MinReplicationFactor(image, wish.Name);
        if (DefaultReplication.AppliesTo(wish) && minFactor > Math.Max(1, defaults.ReplicationFactor))
        {
            wish = wish with { ReplicationFactor = minFactor };
        }

        var racks = LeaderRacks.Of(image, configs);
        refusal = wish.Assignments.IsDefaultOrEmpty
            ? Place(image, wish, defaults, doubted, racks, out ImmutableArray<ImmutableArray<BrokerId>> partitions)
            : TakeAssignments(image, wish, defaults, out partitions);
        refusal ??= OrderedPartitions.Validate(partitions.Length, configs)
            ?? TeamPlanner.CheckReplicas(image, wish.Name, partitions[0].Length);
        if (wish.Purpose != TopicPurpose.PendingDeadLetters)
        {
            refusal ??= TeamPlanner.CheckPartitions(image, wish.Name, partitions.Length);
        }

        return refusal is not null
            ? refusal
            : Plan.Of(new TopicCreated(wish.Id, wish.Name, partitions, configs));
    }

    public static Plan Delete(ClusterImage image, string name) => image.FindTopic(name) is { } topic
        ? Delete(image, topic)
        : Plan.Refuse(RefusalReason.UnknownTopic, $"Topic '{name}' does not exist.");

    public static Plan Delete(ClusterImage image, TopicId id) => image.FindTopic(id) is { } topic
        ? Delete(image, topic)
        : Plan.Refuse(RefusalReason.UnknownTopicId, $"Topic id {id} does not exist.");

    private static Plan Delete(ClusterImage image, TopicImage topic) =>
        InternalTopics.CheckChange(topic.Name) ?? Plan.Of(new TopicDeleted(topic.Id));

    /// <summary>
    /// Brings a topic to <paramref name="total"/> partitions. <paramref name="assignments"/> is empty, or names the
    /// replicas of exactly the new partitions, in order.
    /// </summary>
    /// <param name="doubted">Brokers that get replicas only where others don't suffice.</param>
    public static Plan AddPartitions(
        ClusterImage image,
        string name,
        int total,
        ImmutableArray<ImmutableArray<BrokerId>> assignments,
        TopicDefaults defaults,
        IReadOnlySet<BrokerId> doubted)
    {
        if (image.FindTopic(name) is not { } topic)
        {
            return Plan.Refuse(RefusalReason.UnknownTopic, $"Topic '{name}' does not exist.");
        }

        if (InternalTopics.CheckChange(name) is { } isInternal)
        {
            return isInternal;
        }

        int count = topic.Partitions.Count;
        if (total <= count || total > defaults.MaxPartitions)
        {
            return Plan.Refuse(
                RefusalReason.InvalidPartitions,
                $"Topic '{name}' has {CountText.Of(count, "partition")}; the new count must be from {count + 1} to "
                + $"{defaults.MaxPartitions}, not {total}.");
        }

        int factor = topic.Partitions[0].Target.Length;
        Refusal? refusal = assignments.IsDefaultOrEmpty
            ? ReplicaPlacer.Place(image, topic, total - count, factor, doubted, out var added)
            : CheckAssignments(image, assignments, total - count, factor, out added);
        refusal ??= TeamPlanner.CheckPartitions(image, name, total - count)
            ?? TeamPlanner.CheckReplicas(image, name, factor);
        return refusal is not null ? refusal : Plan.Of(new PartitionsAdded(topic.Id, count, added));
    }

    /// <summary>What groups and transactions stand on is not left to page caches.</summary>
    private static Refusal? CheckDurability(string name, ImmutableSortedDictionary<string, string> configs) =>
        InternalTopics.IsAlwaysFlushed(name)
        && configs.GetValueOrDefault(TopicConfigTable.Durability) == TopicConfigTable.Relaxed
            ? new Refusal(
                RefusalReason.InvalidConfig,
                $"Topic '{name}' can't be '{TopicConfigTable.Relaxed}': its writes are always flushed before they are "
                + "acknowledged.")
            : null;

    private static Refusal? Place(
        ClusterImage image,
        TopicWish wish,
        TopicDefaults defaults,
        IReadOnlySet<BrokerId> doubted,
        LeaderRacks racks,
        out ImmutableArray<ImmutableArray<BrokerId>> partitions)
    {
        partitions = [];
        int count = wish.Partitions == -1 ? defaults.Partitions : wish.Partitions;
        if (count < 1 || count > defaults.MaxPartitions)
        {
            return new Refusal(
                RefusalReason.InvalidPartitions,
                $"The partition count must be from 1 to {defaults.MaxPartitions}, or -1 for the default; not {count}.");
        }

        // Without its internal topic, no group or transaction works, so a cordon or a drain must not prevent it.
        bool isEssential = InternalTopics.IsInternal(wish.Name);
        return wish.ReplicationFactor == -1
            ? DefaultReplication.Place(image, count, defaults, doubted, racks, out partitions)
            : ReplicaPlacer.Place(
                image, null, count, wish.ReplicationFactor, doubted, racks, out partitions, isEssential);
    }

    private static Refusal? TakeAssignments(
        ClusterImage image,
        TopicWish wish,
        TopicDefaults defaults,
        out ImmutableArray<ImmutableArray<BrokerId>> partitions)
    {
        partitions = [];
        if (wish.Partitions != -1 || wish.ReplicationFactor != -1)
        {
            return new Refusal(
                RefusalReason.InvalidRequest,
                "With a replica assignment, the partition count and replication factor must be -1.");
        }

        ImmutableArray<PartitionAssignment> ordered = [.. wish.Assignments.OrderBy(given => given.Partition)];
        if (ordered.Length > defaults.MaxPartitions || ordered.Where((given, i) => given.Partition != i).Any())
        {
            return new Refusal(
                RefusalReason.InvalidReplicaAssignment,
                "A replica assignment must list consecutive partitions from 0, each once, and at most "
                + $"{defaults.MaxPartitions}.");
        }

        int factor = ordered[0].Replicas.IsDefault ? 0 : ordered[0].Replicas.Length;
        return CheckAssignments(
            image, [.. ordered.Select(given => given.Replicas)], ordered.Length, factor, out partitions);
    }

    private static Refusal? CheckAssignments(
        ClusterImage image,
        ImmutableArray<ImmutableArray<BrokerId>> given,
        int count,
        int factor,
        out ImmutableArray<ImmutableArray<BrokerId>> partitions)
    {
        partitions = given;
        if (given.Length != count)
        {
            return Refuse(
                $"The replica assignment covers {CountText.Of(given.Length, "partition")}, but "
                + $"{CountText.Of(count, "is", "are")} being added.");
        }

        for (int i = 0; i < count; i++)
        {
            ImmutableArray<BrokerId> replicas = given[i];
            if (replicas.IsDefaultOrEmpty || replicas.Length != factor)
            {
                return Refuse("All partitions must have the same number of replicas, and at least one.");
            }

            if (replicas.Distinct().Count() != factor)
            {
                return Refuse($"The replica list {string.Join(", ", replicas)} contains a broker twice.");
            }

            foreach (BrokerId replica in replicas)
            {
                if (!image.Brokers.TryGetValue(replica, out BrokerRegistration? broker))
                {
                    return Refuse($"Broker {replica} is not registered.");
                }

                if (broker.IsDraining)
                {
                    return Refuse(DrainPlanner.GetsNone(replica));
                }
            }
        }

        return null;

        static Refusal Refuse(string message) => new(RefusalReason.InvalidReplicaAssignment, message);
    }
}
