using Broker.Metadata.Exchanges;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Workflows.Setup.Exchanges;

/// <summary>Finds the resources that declarations refer to, in a cluster and in its plan. Thread-safe.</summary>
internal sealed class PlannedTopology
{
    private readonly Dictionary<(ResourceKind Kind, string Name), Resource> _existing = [];
    private readonly Dictionary<(ResourceKind Kind, string Name), Change> _changes = [];
    private ILookup<(string, string), Resource>? _bindings;
    private ILookup<string, string>? _byHost;

    private PlannedTopology(SetupPlan plan) => Plan = plan;

    public SetupPlan Plan { get; }

    public static async Task<PlannedTopology> OfAsync(SetupPlan plan)
    {
        PlannedTopology planned = new(plan);
        foreach (ResourceKind kind in ResourceKinds.All)
        {
            plan.ChangesOf(kind).ForEach(change => planned._changes[(kind, change.Name)] = change);
            bool isTopology = kind is DeclarationKind or PolicyKind;
            foreach (Resource resource in isTopology ? await kind.ReadAsync(plan.Cluster) : [])
                planned._existing[(kind, resource.Name)] = resource;
        }

        // Without DescribeConfigs, a queue looks like a topic.
        foreach (TopicState topic in (await plan.Cluster.TopicsAsync()).Values)
        {
            planned._existing[(ResourceKinds.Topics, topic.Name)] = new(topic.Name);
            if (topic.Configs.IsQueue || topic.Configs.Denial is not null)
                planned._existing[(ResourceKinds.Queues, topic.Name)] = new(topic.Name);
        }

        return planned;
    }

    public bool Creates(ResourceKind kind, string name) =>
        _changes.GetValueOrDefault((kind, name)) is { Current: null };

    /// <summary>The resources of a kind that exist after the plan.</summary>
    public IEnumerable<Resource> Remaining(ResourceKind kind) =>
        _existing.Where(each => each.Key.Kind == kind && !_changes.ContainsKey(each.Key)).Select(each => each.Value)
            .Concat(_changes.Values.Where(each => each.Kind == kind).Select(each => each.Wanted).OfType<Resource>());

    /// <summary>The bindings from an exchange after the plan.</summary>
    public IEnumerable<Resource> BindingsFrom(string host, string exchange) =>
        (_bindings ??= Remaining(ResourceKinds.Bindings)
            .ToLookup(each => (DeclarationKind.HostOf(each), each[ExchangeBindingKind.Source]!)))[(host, exchange)];

    /// <summary>The labels of what keeps a virtual host from being deleted after the plan.</summary>
    public IEnumerable<string> RemainingIn(string host) => (_byHost ??= (
        from kind in (ResourceKind[])
            [ResourceKinds.DeclaredQueues, ResourceKinds.Exchanges, ResourceKinds.Bindings, ResourceKinds.Policies]
        from each in Remaining(kind)
        where !each.IsImplicit || kind == ResourceKinds.DeclaredQueues
        select (Host: DeclarationKind.HostOf(each), Label: kind.Label(each.Name)))
        .ToLookup(each => each.Host, each => each.Label))[host];

    /// <summary>An end of a binding, and its planned change. Both are null if it is unknown.</summary>
    public (Resource? Resource, Change? Change) FindEnd(string host, string type, string name)
    {
        (string identity, string topic) = (DeclarationKind.Identify(host, name), TopologyNames.PrefixOf(host) + name);
        (ResourceKind, string)[] keys = type switch
        {
            BindingDefinition.Exchange when TopologyNames.IsReserved(name) && Creates(ResourceKinds.Hosts, host) =>
                [(ResourceKinds.Hosts, host)],
            BindingDefinition.Exchange => [(ResourceKinds.Exchanges, identity)],
            BindingDefinition.Topic => [(ResourceKinds.Queues, name), (ResourceKinds.Topics, name)],
            _ => [(ResourceKinds.DeclaredQueues, identity), (ResourceKinds.Queues, topic)],
        };
        return (from key in keys
                let change = _changes.GetValueOrDefault(key)
                let resource = change?.Subject ?? _existing.GetValueOrDefault(key)
                where resource is not null
                select (resource, change)).FirstOrDefault();
    }
}
