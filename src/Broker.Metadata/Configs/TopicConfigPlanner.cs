using System.Collections.Immutable;
using System.Globalization;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>What is set on a living topic is changed, one config at a time or all together.</summary>
internal static class TopicConfigPlanner
{
    /// <summary>One <see cref="TopicConfigsChanged"/>, nothing where they are so already, or why not.</summary>
    public static Plan Change(ClusterImage image, TopicConfigWish wish, TopicDefaults defaults)
    {
        if (image.FindTopic(wish.Id) is not { } topic)
        {
            return Plan.Refuse(RefusalReason.UnknownTopic, $"Topic '{wish.Topic}' was deleted.");
        }

        Refusal? refusal = Draft(topic, wish, out ImmutableSortedDictionary<string, string> configs)
            ?? CheckFixed(topic, configs)
            ?? ExtendedTopicConfigs.Validate(configs)
            ?? QueueConfigs.Validate(image, topic.Name, configs)
            ?? OrderedPartitions.Validate(topic.Partitions.Count, configs)
            ?? TieringConfigs.Validate(topic.Name, topic.Settings.IsTiered, configs, defaults)
            ?? CheckInternal(topic, configs, defaults);
        if (refusal is not null)
        {
            return refusal;
        }

        return configs.SequenceEqual(topic.Configs)
            ? Plan.Nothing
            : Plan.Of(new TopicConfigsChanged(topic.Id, configs));
    }

    private static Refusal? Draft(
        TopicImage topic, TopicConfigWish wish, out ImmutableSortedDictionary<string, string> configs)
    {
        configs = wish.ReplacesAll
            ? ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal)
            : topic.Configs;

        // A tool that replaces all configs and does not know this one would expose unfinished jobs to retention.
        if (QueueConfigs.MakesQueue(topic.Configs))
        {
            configs = configs.SetItem(QueueConfigs.IsQueue, "true");
        }

        // The broker has stored this one, and without it ordered groups would move.
        if (topic.Configs.TryGetValue(OrderedPartitions.Config, out string? ordered))
        {
            configs = configs.SetItem(OrderedPartitions.Config, ordered);
        }

        HashSet<string> named = [];
        foreach (ConfigChange change in wish.Changes)
        {
            if (!named.Add(change.Name))
            {
                return new Refusal(
                    RefusalReason.InvalidRequest, $"Topic config '{change.Name}' is named twice in the request.");
            }

            if (Apply(change, ref configs) is { } refusal)
            {
                return refusal;
            }
        }

        return null;
    }

    private static Refusal? Apply(ConfigChange change, ref ImmutableSortedDictionary<string, string> configs)
    {
        if (TopicConfigTable.CheckName(change.Name, out TopicConfigDefinition definition) is { } unknown)
        {
            bool isHarmless = change.Operation == ConfigOperation.Delete
                && !NearestName.IsMisspelling(change.Name, TopicConfigTable.All.Select(config => config.Name));
            return isHarmless ? null : unknown;
        }

        if (change.Operation == ConfigOperation.Delete)
        {
            configs = configs.Remove(change.Name);
            return null;
        }

        if (TopicConfigTable.CheckValue(definition, change.Value, out string value) is { } wrong)
        {
            return wrong;
        }

        if (change.Operation != ConfigOperation.Set)
        {
            if (definition.Type != TopicConfigType.List)
            {
                return Refusal.OfConfig(
                    change.Name, $"Topic config '{change.Name}' is not a list: it can only be set or deleted.");
            }

            string list = configs.GetValueOrDefault(change.Name) ?? definition.Default;
            value = ConfigValues.Edit(list, change.Operation, value);
            if (TopicConfigTable.CheckValue(definition, value, out value) is { } mixed)
            {
                return mixed;
            }

            if (value.Length == 0 && change.Name == TopicConfigTable.CleanupPolicy)
            {
                return Refusal.OfConfig(
                    change.Name, $"Topic config '{change.Name}' would be left empty; it must be {definition.Allowed}.");
            }
        }

        configs = configs.SetItem(change.Name, value);
        return null;
    }

    /// <summary>What a topic is for as long as it lives.</summary>
    private static Refusal? CheckFixed(TopicImage topic, ImmutableSortedDictionary<string, string> configs)
    {
        if (Differs(topic, configs, TopicConfigTable.Durability, out string durability))
        {
            return Refusal.OfConfig(
                TopicConfigTable.Durability,
                $"Topic '{topic.Name}' was created as '{durability}', and '{TopicConfigTable.Durability}' can't be "
                + "changed because existing records were acknowledged under it. Create another topic and copy the "
                + "records.");
        }

        return null;
    }

    private static bool Differs(
        TopicImage topic, ImmutableSortedDictionary<string, string> configs, string name, out string before)
    {
        string @default = TopicConfigTable.Find(name)!.Default;
        before = topic.Configs.GetValueOrDefault(name) ?? @default;
        return (configs.GetValueOrDefault(name) ?? @default) != before;
    }

    /// <summary>The coordinators must be able to write, and to find again what they have written.</summary>
    private static Refusal? CheckInternal(
        TopicImage topic, ImmutableSortedDictionary<string, string> configs, TopicDefaults defaults)
    {
        if (!InternalTopics.IsAlwaysFlushed(topic.Name))
        {
            return null;
        }

        if (Differs(topic, configs, TopicConfigTable.CleanupPolicy, out string policy))
        {
            return Refusal.OfConfig(
                TopicConfigTable.CleanupPolicy,
                $"'{TopicConfigTable.CleanupPolicy}' of the internal topic '{topic.Name}' must remain '{policy}': "
                + "another policy would lose coordinator state or let the log grow without limit.");
        }

        int replicas = InternalTopics.FewestReplicas(topic);
        int inSync = Whole(configs, TopicConfigTable.MinInSyncReplicas) ?? defaults.MinInSyncReplicas;
        if (inSync > replicas)
        {
            return Refusal.OfConfig(
                TopicConfigTable.MinInSyncReplicas,
                $"'{TopicConfigTable.MinInSyncReplicas}' of the internal topic '{topic.Name}' would be {inSync}, but "
                + $"one of its partitions has {CountText.Of(replicas, "replica")}, so writes would fail. Set "
                + $"{replicas} or fewer, or add replicas first.");
        }

        int least = int.Parse(
            TopicConfigTable.Find(TopicConfigTable.MaxMessageBytes)!.Default, CultureInfo.InvariantCulture);
        return Whole(configs, TopicConfigTable.MaxMessageBytes) is { } most && most < least
            ? Refusal.OfConfig(
                TopicConfigTable.MaxMessageBytes,
                $"'{TopicConfigTable.MaxMessageBytes}' of the internal topic '{topic.Name}' can't be less than "
                + $"{least}: the coordinator could not store the metadata of a large group.")
            : null;
    }

    private static int? Whole(ImmutableSortedDictionary<string, string> configs, string name) =>
        configs.TryGetValue(name, out string? text) ? int.Parse(text, CultureInfo.InvariantCulture) : null;
}
