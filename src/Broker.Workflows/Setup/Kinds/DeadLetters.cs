using Broker.Metadata;
using Broker.Workflows.Setup.Configs;

namespace Broker.Workflows.Setup.Kinds;

/// <summary>The dead-letter topics that queues and groups imply, without an entry of their own.</summary>
internal static class DeadLetters
{
    public const string Config = ShareConfigTable.DeadLetterTopic;

    public static string Of(ResourceKind kind, Resource declared) =>
        declared[Config] ?? (kind == ResourceKinds.Queues ? QueueConfigs.DeadLetterTopicOf(declared.Name) : "");

    public static string Of(ConfigSet group) =>
        group.Own.GetValueOrDefault(Config) ?? group.Inherited.GetValueOrDefault(Config, "");

    /// <summary>A dead-letter topic as the broker creates it.</summary>
    public static Resource NewTopic(string name, string? replicationFactor) =>
        WithDefaults(new(name) { [TopicKind.Partitions] = "1", [TopicKind.ReplicationFactor] = replicationFactor });

    public static Resource WithDefaults(Resource topic)
    {
        topic = topic.Copy();
        foreach ((string key, string value) in QueueConfigs.DeadLetterDefaults)
            topic[key] ??= value;
        return topic;
    }

    /// <summary>Creates the topics that queues and groups lack, and saves those that they need from pruning.</summary>
    public static async Task ReconcileAsync(SetupPlan plan, List<Change> topicChanges)
    {
        ResourceKind[] kinds = [ResourceKinds.Queues, ResourceKinds.Groups];
        Dictionary<Change, string> pruned = await PrunedQueuesAsync(plan);
        if (!kinds.SelectMany(plan.Wanted).Any() && !topicChanges.Exists(at => at.Wanted is null) && pruned.Count == 0)
            return;
        Dictionary<string, TopicState> topics = await plan.Cluster.TopicsAsync();
        Dictionary<string, ConfigSet> groups = await plan.Cluster.GroupsAsync();
        Dictionary<string, string> targets = groups.ToDictionary(each => each.Key, each => Of(each.Value));
        foreach (TopicState queue in topics.Values.Where(t => t.Configs.IsQueue && groups[t.Name].Denial is not null))
            targets[queue.Name] = QueueConfigs.DeadLetterTopicOf(queue.Name);

        // A deleted queue takes its default topic with it, unless that is a queue too.
        foreach (string queue in pruned.Values)
        {
            string own = QueueConfigs.DeadLetterTopicOf(queue);
            targets[queue] = topics.GetValueOrDefault(own) is { Configs.IsQueue: true } ? "" : own;
        }

        foreach (Change group in plan.ChangesOf(ResourceKinds.Groups).Where(change => change.Wanted is null))
            targets[group.Name] = "";
        HashSet<string> known =
            [.. topics.Keys, .. topicChanges.Concat(plan.ChangesOf(ResourceKinds.Queues)).Select(each => each.Name)];
        foreach ((ResourceKind kind, Resource owner) in kinds.SelectMany(plan.Wanted, (kind, owner) => (kind, owner)))
        {
            string target = targets[owner.Name] = Of(kind, owner);
            bool comesWithQueue = kind == ResourceKinds.Queues && !topics.ContainsKey(owner.Name)
                && QueueImage.SenderByName(target) == owner.Name;
            if (target == "" || comesWithQueue || !known.Add(target))
                continue;
            Resource topic = NewTopic(target, owner[TopicKind.ReplicationFactor]) with { Line = owner.Line };
            topicChanges.Add(Comparison.Of(ResourceKinds.Topics, null, topic));
            if (!plan.Options.Scope.Includes(target))
                topicChanges[^1].Error = "this dead-letter topic is outside the prefix; create it first";
        }

        HashSet<string> needed = [.. targets.Values];
        topicChanges.RemoveAll(change => change.Wanted is null && needed.Contains(change.Name));
        foreach (Change queue in pruned.Keys.Where(change => needed.Contains(pruned[change])))
            queue.Error = "it takes the dead letters of another queue or group; declare it, or change that first";
    }

    /// <summary>The deletions of queues and declared queues, each with its topic.</summary>
    private static async Task<Dictionary<Change, string>> PrunedQueuesAsync(SetupPlan plan)
    {
        Dictionary<Change, string> topics = [];
        ResourceKind[] kinds = [ResourceKinds.Queues, ResourceKinds.DeclaredQueues];
        foreach (Change change in kinds.SelectMany(plan.ChangesOf))
        {
            if (change.Wanted is null && await change.Kind.ProposeAsync(plan, change) is { } deletion)
                topics[change] = deletion.Name;
        }

        return topics;
    }
}
