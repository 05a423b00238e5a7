using System.Collections.Immutable;
using Broker.Client.Queues;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Protecting;
using Broker.Workflows.Setup.Configs;
using Broker.Workflows.Setup.Files;

namespace Broker.Workflows.Setup.Kinds;

/// <summary>A queue's values are the configs of both its topic and its share group.</summary>
internal sealed class QueueKind() : ResourceKind("queues", "queue")
{
    private const string MessageBytes = TopicConfigTable.MaxMessageBytes;

    private static readonly ImmutableDictionary<string, string> Presets = QueueConfigs.TopicDefaults
        .AddRange(QueueConfigs.NewGroupConfigs)
        .Add(ShareConfigTable.MaxRecordLocks, ShareConfigTable.LocksByMemory)
        .Add(MessageBytes, $"{5 << 20}");

    public override Field[] Fields { get; } =
    [
        .. TopicKind.Layout,
        Policy("maxBytes", QueueConfigs.MaxBacklogBytes, FieldType.Size(-1)),
        Policy("maxLength", QueueConfigs.MaxBacklogRecords, FieldType.Count(-1, long.MaxValue / 4)),
        Policy("overflow", QueueConfigs.Overflow, FieldType.Choice(QueuePolicies.Reject, QueuePolicies.DropOldest)),
        Policy("ttl", ShareConfigTable.RecordTtlMs, FieldType.Duration(never: "0")),
        Policy("unusedExpiry", QueueConfigs.UnusedExpiryMs, FieldType.Duration(never: "-1")),
        Policy("consumerTimeout", ShareConfigTable.ConsumerTimeoutMs, FieldType.Duration(never: "0")),
        Policy("singleActiveConsumer", ShareConfigTable.SingleActiveConsumer, FieldType.Flag),
        Policy("retryOvertaking", ShareConfigTable.RetryOvertaking, FieldType.Flag),
        Policy("deadLetterTopic", DeadLetters.Config, ConfigCatalog.Queue.Find(DeadLetters.Config)!.Type),
    ];

    public override ConfigCatalog Configs => ConfigCatalog.Queue;

    // One batch, so that a queue can send its dead letters to any other new queue.
    public override int BatchSize => int.MaxValue;

    public override IEnumerable<Resource> Declare(Resource entry, Problems problems)
    {
        if (entry[DeadLetters.Config] == entry.Name)
            problems.Add(entry.Lines[DeadLetters.Config], "a queue cannot take its own dead letters; name a topic");
        return TopicKind.RefuseReserved(entry, problems);
    }

    public override IEnumerable<Resource> ToEntries(Resource[] resources)
    {
        foreach (Resource queue in resources)
        {
            foreach ((string key, string preset) in queue.Presets)
            {
                // The broker presets the size limit only while the cluster has Kafka's default.
                bool isImplied = key != MessageBytes || queue.Inherited[key] == TopicConfigTable.Find(key)!.Default;
                queue[key] = isImplied && queue.Effective(key) == preset ? null : queue.Effective(key);
            }
        }

        return resources;
    }

    public override async Task<IEnumerable<Resource>> ReadAsync(ClusterState cluster)
    {
        List<Resource> found = [];
        foreach (TopicState topic in (await cluster.TopicsAsync()).Values)
        {
            Resource? declared = cluster.Declared(this).GetValueOrDefault(topic.Name);
            if (topic.Configs.IsQueue || (topic.Configs.Denial is not null && declared is not null))
                found.Add(await WithGroupAsync(cluster, TopicKind.Describe(topic, declared)));
        }

        return found;
    }

    public override async Task<ProposedChange?> ProposeAsync(SetupPlan plan, Change change)
    {
        if (change.Current is not null)
        {
            return change.Wanted is null
                ? new(ProposedChange.Delete, ProposedChange.Queue, change.Name)
                : ProposeConfigs(ProposedChange.Queue, change);
        }

        Dictionary<string, string?> conversion = new() { [QueueConfigs.IsQueue] = "true" };
        return plan.Options.ConvertsTopics && (await plan.Cluster.TopicsAsync()).ContainsKey(change.Name)
            ? new(ProposedChange.Configure, ProposedChange.Topic, change.Name, conversion)
            : null;
    }

    public override async Task ValidateAsync(SetupPlan plan, List<Change> changes)
    {
        if (changes is [])
            return;
        Dictionary<string, TopicState> topics = await plan.Cluster.TopicsAsync();
        List<(Change, Resource)> created = [];
        HashSet<string> provided = await ProvidedTopicsAsync(plan);
        HashSet<string> kept = [.. provided, .. changes.Select(each => each.Name)];
        foreach (Change change in changes.Where(each => each.Current is null))
        {
            bool isTopic = topics.ContainsKey(change.Name);
            if (isTopic && plan.Options.ConvertsTopics)
                ReviewConversion(change);
            else if (isTopic)
                change.Error = "it is a topic; convert it with "
                    + $"`{Shell.Command($"broker queue create {change.Name} --convert-topic")}`";

            // The group may have configs from before the queue, which creating it would keep.
            Resource group = await WithGroupAsync(plan.Cluster, new(change.Name));
            change.Error ??= group.Denial;
            change.Differences.AddRange([.. Comparison.Of(this, group, change.Wanted).Differences
                .Where(each => !change.Differs(each.Key))]);

            Resource topic = change.Subject.Copy();
            topic[QueueConfigs.IsQueue] = "true";
            topic[TopicKind.Partitions] ??= topic.Number(QueueConfigs.MaxBacklogRecords) >= 0 ? "1" : null;
            if (!isTopic)
                created.Add((change, topic));
            if (FirstDeadLetterTopic(change, provided) is var letters && !kept.Contains(letters))
                created.Add((change, DeadLetters.NewTopic(letters, topic[TopicKind.ReplicationFactor])));
        }

        TopicRequests requests = new(plan, validateOnly: true);
        changes.FindAll(each => each.Wanted is null).ForEach(change => CheckDeletion(plan, change));
        await CheckRedirectionsAsync(plan, changes, provided);
        await requests.CreateAsync(created);
        await requests.UpdateAsync(changes);
        await ResizeConvertedAsync(plan, requests, changes);
        await requests.DeleteAsync(changes);
        await GroupKind.ConfigureAsync(plan, changes, validateOnly: true);
    }

    public override async Task ApplyAsync(SetupPlan plan, Change[] changes)
    {
        (ClusterState cluster, HashSet<string> provided) = (plan.Cluster, await ProvidedTopicsAsync(plan));
        Change[] created = [.. changes.Where(change => change.Current is null)];
        Change[] redirected =
            [.. created.Where(each => FirstDeadLetterTopic(each, provided) != DeadLetters.Of(this, each.Subject))];
        HashSet<string> kept = [.. provided, .. created.Select(each => each.Name)];

        // A queue called NAME.dlq comes before NAME, which would otherwise create it as a plain topic.
        foreach (var step in created.GroupBy(each => SuffixesOf(each.Name)).OrderByDescending(each => each.Key))
        {
            await cluster.ForEachAsync(
                step, change => CreateAsync(plan, change, FirstDeadLetterTopic(change, provided)));
            if (step.Key > 0 && step.FirstOrDefault(each => each.Error is not null) is { } failed)
            {
                Array.ForEach(changes, change => change.Error ??= $"it was not completed, because {failed} failed");
                return;
            }
        }

        // Groups come first, so that a new length limit finds the new dead-letter topic.
        await GroupKind.ConfigureAsync(
            plan,
            changes.Where(c => c.Current is not null || c.Differences.Exists(d => d.From is not null))
                .Union(redirected),
            validateOnly: false);
        TopicRequests requests = new(plan, validateOnly: false);
        await requests.UpdateAsync(changes);
        await ResizeConvertedAsync(plan, requests, changes);
        await cluster.ForEachAsync(
            redirected.Where(change => !kept.Contains(FirstDeadLetterTopic(change, provided))),
            change => cluster.Client.Admin.DeleteTopicAsync(FirstDeadLetterTopic(change, provided), cluster.Token));
        await cluster.ForEachAsync(
            changes.Where(change => change.Wanted is null),
            change => cluster.Client.Queues.DeleteAsync(change.Name, force: true, cluster.Token));
    }

    /// <summary>How often the name ends in the suffix of a dead-letter topic.</summary>
    private static int SuffixesOf(string name) =>
        QueueImage.SenderByName(name) is { } sender ? SuffixesOf(sender) + 1 : 0;

    private static Field Policy(string name, string config, FieldType type) =>
        new(name, type, ConfigCatalog.Queue.Find(config)!.Description) { Key = config };

    private static async Task<Resource> WithGroupAsync(ClusterState cluster, Resource queue) =>
        (await cluster.GroupsAsync())[queue.Name].AddTo(queue, ConfigCatalog.Queue) with
        {
            Presets = Presets.Add(DeadLetters.Config, QueueConfigs.DeadLetterTopicOf(queue.Name)),
        };

    /// <summary>The topics that exist by the time that queues are created.</summary>
    private static async Task<HashSet<string>> ProvidedTopicsAsync(SetupPlan plan) =>
        [.. (await plan.Cluster.TopicsAsync()).Keys, .. plan.ChangesOf(ResourceKinds.Topics).Select(each => each.Name)];

    /// <summary>
    /// The broker creates no queue without a dead-letter topic. One that has none, or names another new queue, starts
    /// with the default topic and is then redirected.
    /// </summary>
    private static string FirstDeadLetterTopic(Change change, HashSet<string> provided) =>
        change.Subject[DeadLetters.Config] is { } named && provided.Contains(named)
            ? named
            : QueueConfigs.DeadLetterTopicOf(change.Name);

    private static Task<bool> CreateAsync(SetupPlan plan, Change change, string deadLetters)
    {
        Resource queue = change.Subject;
        Dictionary<string, string?> configs = queue.Values.Keys.Except(TopicKind.Layout.Select(field => field.Key))
            .ToDictionary(key => key, key => queue[key]);
        configs[DeadLetters.Config] = deadLetters;
        QueueSettings settings = new()
        {
            Partitions = (int?)queue.Number(TopicKind.Partitions),
            ReplicationFactor = (short?)queue.Number(TopicKind.ReplicationFactor),
            Configs = configs,
            ConvertTopic = plan.Options.ConvertsTopics,
        };
        return plan.Cluster.Client.Queues.CreateAsync(queue.Name, settings, plan.Cluster.Token);
    }

    /// <summary>A conversion keeps the topic's partitions and replicas, which may differ from the file's.</summary>
    private static async Task ResizeConvertedAsync(SetupPlan plan, TopicRequests requests, IEnumerable<Change> changes)
    {
        Dictionary<string, TopicState> topics = await plan.Cluster.TopicsAsync();
        foreach (Change change in changes.Where(at => at is { Current: null, Error: null }))
        {
            if (!topics.TryGetValue(change.Name, out TopicState? topic))
                continue;
            Change update = Comparison.Of(change.Kind, TopicKind.Describe(topic, change.Wanted), change.Wanted);
            update.Differences.RemoveAll(each => each.Key is not (TopicKind.Partitions or TopicKind.ReplicationFactor));
            await requests.UpdateAsync(update.Differences is [] ? [] : [update]);
            change.Warnings.AddRange(update.Warnings);
            (change.Error, change.FailedKey) = (update.Error, update.FailedKey);
        }
    }

    private void ReviewConversion(Change change)
    {
        change.Warnings.Add("the topic of this name is converted, and its records become jobs");
        foreach (Difference limit in change.Differences)
            limit.Loss ??= ChangeReviews.LossOfConversion(limit.Key, ValueOf);

        string? ValueOf(string key) =>
            key == DeadLetters.Config ? DeadLetters.Of(this, change.Subject) : change.Subject[key];
    }

    private static void CheckDeletion(SetupPlan plan, Change change)
    {
        change.Differences.Clear();
        string letters = QueueConfigs.DeadLetterTopicOf(change.Name);
        if (plan.Cluster.Declared(ResourceKinds.Topics).TryGetValue(letters, out Resource? kept))
            change.Error = $"pruning it would delete '{letters}', which line {kept.Line} declares; keep or remove both";
    }

    /// <summary>A protection would stop such a creation halfway, when its first dead-letter topic is deleted.</summary>
    private async Task CheckRedirectionsAsync(SetupPlan plan, List<Change> changes, HashSet<string> provided)
    {
        Change[] redirected = [.. changes.Where(each =>
            each.Current is null && FirstDeadLetterTopic(each, provided) != DeadLetters.Of(this, each.Subject))];
        ProposedChange[] deletions = Array.ConvertAll(redirected, each =>
            new ProposedChange(ProposedChange.Delete, ProposedChange.Topic, FirstDeadLetterTopic(each, provided)));
        foreach ((Change change, ChangeReview review) in redirected.Zip(
            redirected is []
                ? []
                : await ChangeReviews.TryReviewAsync(plan.Cluster.Client, deletions, plan.Cluster.Token)))
        {
            if (review.Refusal is not null)
            {
                change.Error ??= "its name is protected, so it cannot be created without a dead-letter topic, or with "
                    + "another new queue as that; name an existing one, or lift the protection first";
            }
        }
    }
}
