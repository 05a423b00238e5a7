using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Model;
using ConfigMap = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace Broker.Metadata;

/// <summary>
/// Applies the changes of a dry run to a copy of the image, for a <see cref="MetadataReview"/>. Each method returns the
/// records of its change. An invalid change has none, and a missing virtual host or destination is assumed to be
/// created too. Not thread-safe.
/// </summary>
internal sealed class ChangeDraft(ClusterImage origin)
{
    private readonly ClusterImage _origin = origin;
    private long _lastId = origin.Index;

    public ClusterImage Image { get; private set; } = origin;

    public PolicyFilter? MayApply { get; init; }

    public MetadataReview Review(ReviewContext context) => new(_origin, Image, context);

    /// <param name="records">What the methods have returned.</param>
    public Cascade CascadeOf(IEnumerable<MetadataRecord> records) => new(_origin, Image, records);

    /// <param name="changes">Valid and normalized. A null value resets a config.</param>
    public MetadataRecord[] Configure(string name, IReadOnlyDictionary<string, string?> changes)
    {
        var isOfTopic = changes.ToLookup(each => TopicConfigTable.Find(each.Key) is not null);
        var group = Set(Image.ConfigsOfGroup(name), isOfTopic[false]);
        List<MetadataRecord> records =
            [new GroupConfigsChanged(name, GroupConfigPlanner.WithResetDeadLetters(Image, name, group))];
        if (Image.FindTopic(name) is { } topic)
            records.Add(new TopicConfigsChanged(topic.Id, Set(topic.Configs, isOfTopic[true])));
        IEnumerable<ConfigChange> named = changes.Keys.Select(key => new ConfigChange(key, ConfigOperation.Set, null));
        return Apply(QueueOverrides.AddTo(Plan.Of([.. records]), Image, name, named, replacesAll: false));
    }

    /// <param name="broker">It need not be registered. <see cref="BrokerId.None"/> stands for all.</param>
    public MetadataRecord[] Configure(BrokerId broker, IEnumerable<KeyValuePair<string, string?>> changes)
    {
        BrokerConfigsChanged[] records = KeptValues.Configure(
            Image, broker, Set(Image.ConfigsOf(broker), changes), [.. changes.Select(each => each.Key)]);
        foreach (BrokerConfigsChanged record in records)
            Image = Image with { BrokerConfigs = Image.BrokerConfigs.SetItem(record.Broker, record.Configs) };
        return [.. records];
    }

    public MetadataRecord[] DeleteTopic(string name) =>
        Image.FindTopic(name) is { } topic ? Apply(Plan.Of(new TopicDeleted(topic.Id))) : [];

    /// <param name="declaration">An exchange, queue or binding, without ids.</param>
    public MetadataRecord[] Declare(TopologyRecord declaration) => declaration switch
    {
        ExchangeDeclaration { Type: ExchangeDeclaration.Delayed } exchange =>
            [.. Declare(DelayQueues.For(exchange)), .. Change(exchange)],
        ExchangeDeclaration exchange => [.. ProvideHost(exchange.VirtualHost), .. Change(exchange)],
        QueueDeclaration queue => [.. ProvideHost(queue.VirtualHost), .. DeclareQueue(queue)],
        BindingDeclaration binding =>
            [.. ProvideHost(binding.VirtualHost), .. Change(binding with { Target = ProvideTarget(binding) })],
        _ => [],
    };

    /// <param name="declaration">Only its names count. A virtual host is deleted with its queues.</param>
    public MetadataRecord[] Delete(TopologyRecord declaration) => declaration switch
    {
        QueueDeclaration named => Image.FindQueue(named.VirtualHost, named.Name) is not { } queue ? []
            : queue.Kind.IsInMemory ? Change(new DeclarationRemoved(queue.Declaration!))
            : DeleteTopic(queue.Name),
        ExchangeDeclaration { IsBuiltIn: true } => [],
        ExchangeDeclaration exchange =>
            [.. Delete(DelayQueues.For(exchange)), .. Change(new DeclarationRemoved(exchange))],
        VirtualHostDeclaration host =>
        [
            .. Image.Topology.Queues.Where(each => each.VirtualHost == host.Name).ToList().SelectMany(Delete),
            .. Change(new DeclarationRemoved(host)),
        ],
        _ => Change(new DeclarationRemoved(declaration)),
    };

    /// <summary>Applies them together. Returns the records that concern each, or null and the refusal.</summary>
    /// <param name="changes">Policies, and removals of policies.</param>
    public MetadataRecord[][]? ChangePolicies(TopologyRecord[] changes, out Refusal? refusal)
    {
        (ExchangeTopology old, Plan plan) = (Image.Topology, PolicyPlanner.Change(Image, changes, MayApply));
        if ((refusal = plan.Refusal) is not null)
            return null;
        var moved = (
            from move in Apply(plan).OfType<PoliciesApplied>()
            from id in IdsOf(old.Find(move)!).Union(IdsOf(Image.Topology.Find(move)!))
            select (id, move)).ToLookup(each => each.id, each => each.move);
        return Array.ConvertAll(changes, MetadataRecord[] (each) => [.. moved[PolicyPlanner.PolicyOf(each).Id], each]);

        static IEnumerable<(string, string, bool)> IdsOf(TopologyRecord resource) =>
            PolicyPlanner.AppliedTo(resource)?.All.Select(each => each.Id) ?? [];
    }

    public MetadataRecord[] ProvideHost(string host) =>
        Image.Topology.Hosts.ContainsKey(host) ? [] : Change(new VirtualHostDeclaration(host));

    public TopicId ProvideTopic(string name, bool isQueue) => Image.FindTopic(name)?.Id ?? CreateTopic(name, isQueue);

    private static ConfigMap Set(ConfigMap configs, IEnumerable<KeyValuePair<string, string?>> changes) =>
        changes.Aggregate(
            configs, (all, each) => each.Value is { } set ? all.SetItem(each.Key, set) : all.Remove(each.Key));

    private MetadataRecord[] DeclareQueue(QueueDeclaration queue)
    {
        if (Image.FindQueue(queue.VirtualHost, queue.Name) is not null || DeclarationRules.Check(queue) is not null
            || TopologyNames.TopicsFor(queue.VirtualHost, DelayQueues.TopicStemOf(queue))
                .FirstOrDefault(each => Image.FindTopic(each) is null) is not { } name)
        {
            return [];
        }

        queue = queue with { Id = CreateTopic(name, isQueue: true), Topic = name };
        var configs = queue.ImpliedConfigs.ToDictionary(each => each.Key, string? (each) => each.Value);
        configs[ShareConfigTable.DeadLetterTopic] = "";
        return [.. Configure(name, configs), .. Change(queue)];
    }

    private TopicId ProvideTarget(BindingDeclaration binding)
    {
        (string host, string name) = (binding.VirtualHost, binding.Destination);
        if (binding.Kind == BindingKind.Topic)
            return ProvideTopic(name, isQueue: false);
        if (binding.Kind == BindingKind.Exchange)
            return TopicId.Empty;
        DeclareQueue(new(host, name));
        return Image.FindQueue(host, name)?.Id ?? TopicId.Empty;
    }

    private TopicId CreateTopic(string name, bool isQueue)
    {
        TopicId id = new(new Guid(0, 0, 1, BitConverter.GetBytes(++_lastId)));
        ConfigMap configs = ClusterImage.Empty.ConfigsOfGroup(name);
        Apply(Plan.Of(new TopicCreated(
            Name: name, Topic: id, Partitions: [[new BrokerId(0)]],
            Configs: isQueue ? configs.Add(QueueConfigs.IsQueue, "true") : configs)));
        return id;
    }

    private MetadataRecord[] Change(TopologyRecord record) => Apply(TopologyPlanner.Change(Image, record, MayApply));

    private MetadataRecord[] Apply(Plan plan)
    {
        Image = Image.Apply(plan.Records, Image.Index + 1);
        return [.. plan.Records];
    }
}
