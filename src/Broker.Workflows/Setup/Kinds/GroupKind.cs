using Broker.Client.Administration;
using Broker.Metadata;
using Broker.Protocol.Admin.Protecting;
using Broker.Workflows.Setup.Configs;
using Broker.Workflows.Setup.Files;

namespace Broker.Workflows.Setup.Kinds;

/// <summary>The configs of groups that are not a queue's. Members and offsets are never changed.</summary>
internal sealed class GroupKind() : ResourceKind("groups", "configs of group")
{
    private const string Name = "name";

    public override Field[] Fields { get; } =
        [new(Name, new("text that is not empty", id => id == "" ? null : id), "The group id.", FieldRole.Name)];

    public override ConfigCatalog Configs => ConfigCatalog.Group;

    public static async Task ConfigureAsync(SetupPlan plan, IEnumerable<Change> changes, bool validateOnly)
    {
        Dictionary<string, TopicState> topics = await plan.Cluster.TopicsAsync();
        await plan.Cluster.Configs.AlterAsync(ConfigResourceType.Group, changes, Includes, validateOnly);

        // A dry run would refuse a dead-letter topic that the plan has yet to create.
        bool Includes(Difference each) => ConfigCatalog.Group.Find(each.Key) is not null
            && !(validateOnly && each is { Key: DeadLetters.Config, To: [_, ..] topic } && !topics.ContainsKey(topic));
    }

    public override IEnumerable<Resource> Declare(Resource entry, Problems problems) =>
        TopicKind.RefuseReserved(entry, problems);

    public override async Task<IEnumerable<Resource>> ReadAsync(ClusterState cluster)
    {
        List<Resource> found = [];
        Dictionary<string, TopicState> topics = await cluster.TopicsAsync();
        foreach ((string name, ConfigSet configs) in await cluster.GroupsAsync())
        {
            ConfigSet? topic = topics.GetValueOrDefault(name)?.Configs;
            if (topic is { IsQueue: true } || cluster.Declared(ResourceKinds.Queues).ContainsKey(name))
                continue;

            // Without the topic's configs, it cannot be told from a queue's group.
            Resource group = configs.AddTo(new(name) { Denial = topic?.Denial }, Configs);
            if (SubscriptionConfigs.IsDurable(name))
                group.Remarks.Add("not exported: it is an AMQP subscription, which its client creates");
            found.Add(group with { IsImplicit = group.Values.Count == 0 || SubscriptionConfigs.IsDurable(name) });
            group[Name] = name;
        }

        return found;
    }

    public override Task ValidateAsync(SetupPlan plan, List<Change> changes)
    {
        foreach (Change change in changes.Where(each => each.Current is null))
            change.Error = "it is the group of a queue; set its configs under 'queues'";
        return changes is [] ? Task.CompletedTask : ConfigureAsync(plan, changes, validateOnly: true);
    }

    public override Task ApplyAsync(SetupPlan plan, Change[] changes) =>
        ConfigureAsync(plan, changes, validateOnly: false);

    protected override ProposedChange? Propose(Change change) => ProposeConfigs(ProposedChange.Group, change);
}
