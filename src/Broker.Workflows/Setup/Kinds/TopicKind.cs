using Broker.Metadata;
using Broker.Protocol.Admin.Protecting;
using Broker.Workflows.Setup.Configs;
using Broker.Workflows.Setup.Files;

namespace Broker.Workflows.Setup.Kinds;

internal sealed class TopicKind() : ResourceKind("topics", "topic")
{
    public const string Name = "name";
    public const string Partitions = "partitions";
    public const string ReplicationFactor = "replicationFactor";

    /// <summary>The fields that queues have too.</summary>
    public static readonly Field[] Layout =
    [
        new(Name, FieldType.TopicName, "The name.", FieldRole.Name),
        new(Partitions, FieldType.Count(1), "The number of partitions. It can only grow.", FieldRole.Optional),
        new(ReplicationFactor, FieldType.Count(1, short.MaxValue), "The replicas per partition.", FieldRole.Optional),
    ];

    public override Field[] Fields => Layout;

    public override ConfigCatalog Configs => ConfigCatalog.Topic;

    /// <param name="declared">If the partitions have different factors, one that differs from this is reported.</param>
    public static Resource Describe(TopicState topic, Resource? declared)
    {
        long? wanted = declared?.Number(ReplicationFactor);
        Resource resource = new(topic.Name)
        {
            [Name] = topic.Name,
            [Partitions] = $"{topic.Partitions}",
            [ReplicationFactor] = $"{topic.Factors.LastOrDefault(each => each != wanted, topic.Factors[0])}",
        };
        if (topic.Factors.Length > 1)
            resource.Remarks.Add("its partitions have different replication factors; the highest is exported");
        return topic.Configs.AddTo(resource, ConfigCatalog.Topic);
    }

    public static IEnumerable<Resource> RefuseReserved(Resource entry, Problems problems)
    {
        if (GeneratedTopics.IsOfBroker(entry.Name))
            problems.Add(entry.Line, $"'{entry.Name}' is internal or temporary, so the broker manages it; remove it");
        return [entry];
    }

    public override IEnumerable<Resource> Declare(Resource entry, Problems problems) => RefuseReserved(entry, problems);

    public override IEnumerable<Resource> ToEntries(Resource[] resources) =>
        resources.Select(each => each.WithPresets());

    public override async Task<IEnumerable<Resource>> ReadAsync(ClusterState cluster)
    {
        List<Resource> found = [];
        Dictionary<string, TopicState> topics = await cluster.TopicsAsync();
        foreach (TopicState state in topics.Values.Where(topic => !topic.Configs.IsQueue))
        {
            Resource topic = Describe(state, cluster.Declared(this).GetValueOrDefault(state.Name));
            if (GeneratedTopics.ReservedFor(topic.Name) is { } owner)
            {
                topic = topic with { IsImplicit = true };
                topic.Remarks.Clear();
                topic.Remarks.Add($"not exported: it belongs to {owner}");
            }
            else if (cluster.Declared(ResourceKinds.Queues).ContainsKey(topic.Name))
            {
                // The file lists it, as a queue that it has yet to become.
                topic = topic with { IsImplicit = true };
            }
            else if (QueueImage.SenderByName(topic.Name) is { } sender
                && topics.GetValueOrDefault(sender) is { Configs.IsQueue: true } queue)
            {
                Resource standard = DeadLetters.NewTopic(topic.Name, $"{queue.Factors[^1]}");
                standard[Name] = topic.Name;
                string target = cluster.Declared(ResourceKinds.Queues).TryGetValue(queue.Name, out Resource? declared)
                    ? DeadLetters.Of(ResourceKinds.Queues, declared)
                    : DeadLetters.Of((await cluster.GroupsAsync())[queue.Name]);
                topic = topic with
                {
                    Presets = QueueConfigs.DeadLetterDefaults,
                    IsImplicit = target == topic.Name && topic.Values.SequenceEqual(standard.Values),
                };
            }

            found.Add(topic);
        }

        return found;
    }

    public override async Task ValidateAsync(SetupPlan plan, List<Change> changes)
    {
        await DeadLetters.ReconcileAsync(plan, changes);
        RefuseCollisions(changes.Concat(plan.ChangesOf(ResourceKinds.Queues)));
        foreach (Change change in changes)
        {
            if (change.Wanted is null)
                change.Differences.Clear();
            else if ((await plan.Cluster.TopicsAsync()).GetValueOrDefault(change.Name) is { Configs.IsQueue: true })
                change.Error = "it is a queue; declare it under 'queues'";
        }

        if (changes.Count > 0)
            await SendAsync(plan, [.. changes], validateOnly: true);
    }

    public override Task ApplyAsync(SetupPlan plan, Change[] changes) => SendAsync(plan, changes, validateOnly: false);

    protected override ProposedChange? Propose(Change change) => change.Wanted is null
        ? new(ProposedChange.Delete, ProposedChange.Topic, change.Name)
        : ProposeConfigs(ProposedChange.Topic, change);

    // A dry run compares a name only with the topics that exist.
    private static void RefuseCollisions(IEnumerable<Change> changes)
    {
        foreach (var alike in changes.Where(each => each.Current is null).GroupBy(each => each.Name.Replace('.', '_')))
        {
            foreach (Change later in alike.Skip(1))
                later.Error = $"its name collides with {alike.First()} on line {alike.First().Line}; choose another";
        }
    }

    private static async Task SendAsync(SetupPlan plan, Change[] changes, bool validateOnly)
    {
        Dictionary<string, TopicState> topics = await plan.Cluster.TopicsAsync();
        TopicRequests requests = new(plan, validateOnly);
        await requests.CreateAsync(
            from change in changes
            where change.Current is null
            let queue = QueueImage.SenderByName(change.Name) ?? ""
            let isOfQueue = plan.Cluster.Declared(ResourceKinds.Queues).ContainsKey(queue)
                || topics.GetValueOrDefault(queue) is { Configs.IsQueue: true }
            select (change, isOfQueue ? DeadLetters.WithDefaults(change.Subject) : change.Subject));
        await requests.UpdateAsync(changes);
        await requests.DeleteAsync(changes);
    }
}
