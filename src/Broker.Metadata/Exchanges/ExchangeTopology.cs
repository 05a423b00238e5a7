using System.Collections.Immutable;
using Broker.Metadata.Exchanges.Policies;
using Broker.Metadata.Fields;
using Broker.Model;
using Bindings = System.Collections.Immutable.ImmutableSortedSet<Broker.Metadata.Exchanges.BindingDeclaration>;
using End = (Broker.Model.TopicId Target, string Host, string Exchange);
using Scoped = (string Host, string Name);

namespace Broker.Metadata.Exchanges;

/// <summary>
/// The virtual hosts, exchanges, declared queues, bindings and policies of an image (docs/design/other-protocols.md).
/// Both ends of every binding exist. Immutable, and the same object until something in it changes.
/// </summary>
internal sealed record ExchangeTopology
{
    private static readonly (string Name, string Type)[] BuiltIn =
    [
        ("", ExchangeDeclaration.Direct),
        ("amq.direct", ExchangeDeclaration.Direct),
        ("amq.fanout", ExchangeDeclaration.Fanout),
        ("amq.topic", ExchangeDeclaration.Topic),
        ("amq.headers", ExchangeDeclaration.Headers),
        ("amq.match", ExchangeDeclaration.Headers),
    ];

    private ExchangeTopology()
    {
    }

    public static ExchangeTopology Empty { get; } = new ExchangeTopology().AddHost(TopologyNames.DefaultHost);

    /// <summary>The prefix of each virtual host.</summary>
    public ImmutableSortedDictionary<string, string> Hosts { get; private init; } =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    /// <summary>Null until a message has a user-id. It never changes afterwards.</summary>
    public MessageKeyCreated? MessageKey { get; private init; }

    /// <summary>The sum of <see cref="SizeOf"/> over <see cref="ToRecords"/>.</summary>
    public long Bytes { get; private init; }

    /// <summary>Sorts them at each call.</summary>
    public IEnumerable<ExchangeImage> Exchanges => InOrder(ExchangesByName);

    /// <summary>Without native queues. Sorts them at each call.</summary>
    public IEnumerable<QueueDeclaration> Queues => InOrder(QueuesByName);

    /// <summary>Sorts them at each call.</summary>
    internal IEnumerable<PolicyDeclaration> Policies => Hosts.Keys.SelectMany(host =>
        PoliciesOf(host).OrderBy(each => each.IsOperator).ThenBy(each => each.Name, StringComparer.Ordinal));

    /// <summary>The queues of delayed exchanges that do not exist. The same object until that changes.</summary>
    internal ImmutableHashSet<TopicId> OrphanedQueues { get; private init; } = [];

    /// <summary>The queues of all delayed exchanges, including the <see cref="OrphanedQueues"/>.</summary>
    internal ImmutableHashSet<TopicId> DelayQueueIds { get; private init; } = [];

    internal Fallbacks Fallbacks { get; private init; } = Fallbacks.None;

    private ImmutableDictionary<string, PolicySet> PoliciesByHost { get; init; } = [];

    /// <summary>Without the virtual hosts that have only defaults.</summary>
    private ImmutableDictionary<string, VirtualHostConfigured> SettingsByHost { get; init; } = [];

    private ImmutableDictionary<Scoped, ExchangeImage> ExchangesByName { get; init; } = [];

    private ImmutableDictionary<Scoped, QueueDeclaration> QueuesByName { get; init; } = [];

    private ImmutableDictionary<TopicId, QueueDeclaration> QueuesById { get; init; } = [];

    /// <summary>By <see cref="QueueDeclaration.Topic"/>, which queues of several virtual hosts can share.</summary>
    private ImmutableDictionary<string, ImmutableList<TopicId>> TransientsByTopic { get; init; } = [];

    private ImmutableDictionary<End, Bindings> Incoming { get; init; } = [];

    /// <summary>Estimates the heap bytes of a declaration and its index entries.</summary>
    public static long SizeOf(MetadataRecord record)
    {
        return record switch
        {
            VirtualHostDeclaration host => Of(BuiltIn.Length + 1, 0, host.Name),
            VirtualHostConfigured set => Of(set.Tags?.Length ?? 0, 0, [set.Description, .. set.Tags ?? []]),
            ExchangeDeclaration e => Of(2, e.Arguments.Encoded.Length, e.VirtualHost, e.Name, e.Principal),
            QueueDeclaration q => Of(
                2, q.Arguments.Encoded.Length + q.Policy.Encoded.Length, q.VirtualHost, q.Name, q.Topic, q.Principal,
                q.Creator),
            BindingDeclaration b => Of(
                3 + b.RoutingKey.AsSpan().Count('.'), b.Arguments.Encoded.Length, b.VirtualHost, b.Source,
                b.Destination, b.RoutingKey, b.Principal),
            PolicyDeclaration p => Of(
                3, p.Definition.Encoded.Length + (2 * p.Pattern.Length), p.VirtualHost, p.Name, p.Pattern, p.Principal,
                p.Creator),
            _ => 0,
        };

        static long Of(int entries, int bytes, params string?[] texts) =>
            (entries * ImageSizes.Entry) + bytes + texts.Sum(text => 2 * (text?.Length ?? 0));
    }

    public ExchangeImage? FindExchange(string host, string name) => ExchangesByName.GetValueOrDefault((host, name));

    /// <summary>The virtual host with the longest prefix of this name. That of the default one is empty.</summary>
    public string HostOf(string topic) =>
        Hosts.Where(each => topic.StartsWith(each.Value, StringComparison.Ordinal)).MaxBy(at => at.Value.Length).Key;

    /// <summary>Null for a native queue, and for any other topic.</summary>
    public QueueDeclaration? FindDeclared(TopicId id) => QueuesById.GetValueOrDefault(id);

    public bool Contains(BindingDeclaration binding) =>
        FindExchange(binding.VirtualHost, binding.Source)?.Bindings.Contains(binding) == true;

    /// <summary>The stored form of a declaration, which is the same object until it or its policies change.</summary>
    public TopologyRecord? Find(TopologyRecord? declaration) => declaration switch
    {
        ExchangeDeclaration exchange => FindExchange(exchange.VirtualHost, exchange.Name)?.Declaration,
        QueueDeclaration queue => FindDeclared(queue.Id),
        PoliciesApplied { Queue.IsEmpty: false } applied => FindDeclared(applied.Queue),
        PoliciesApplied applied => FindExchange(applied.VirtualHost, applied.Name)?.Declaration,
        BindingDeclaration binding when FindExchange(binding.VirtualHost, binding.Source) is { } source
            && source.Bindings.TryGetValue(binding, out BindingDeclaration stored) => stored,
        _ => null,
    };

    /// <summary>The bindings to a queue or topic.</summary>
    public Bindings BindingsTo(TopicId target) => BindingsTo((target, "", ""));

    /// <summary>The records that build this topology, always in the same order.</summary>
    public IEnumerable<TopologyRecord> ToRecords() =>
    [
        .. Hosts.Keys.Where(host => host != TopologyNames.DefaultHost).Select(host => new VirtualHostDeclaration(host)),
        .. Hosts.Keys.Where(SettingsByHost.ContainsKey).Select(SettingsOf),
        .. Exchanges.Select(each => each.Declaration).Where(each => !each.IsBuiltIn),
        .. Queues,
        .. Exchanges.SelectMany(each => each.Bindings),
        .. new[] { MessageKey }.OfType<TopologyRecord>(),
        .. Policies,
        .. Exchanges.Select(at => at.Declaration).Where(each => each.Applied is not null).Select(PoliciesApplied.To),
        .. Queues.Where(each => each.Applied is not null).Select(PoliciesApplied.To),
        .. Queues.Select(each => each.Overrides).OfType<QueueOverrides>(),
    ];

    /// <summary>The bindings to an exchange.</summary>
    internal Bindings BindingsTo(string host, string exchange) => BindingsTo((TopicId.Empty, host, exchange));

    /// <summary>None of them is null.</summary>
    internal VirtualHostConfigured SettingsOf(string host) =>
        SettingsByHost.GetValueOrDefault(host) ?? VirtualHostConfigured.DefaultsOf(host);

    internal string DefaultQueueTypeOf(string host) => SettingsOf(host).DefaultQueueType!;

    /// <summary>The type is stored with the queue, which keeps it if the default changes.</summary>
    internal QueueDeclaration WithDefaultType(QueueDeclaration queue) =>
        queue.TakesDefaultType && DefaultQueueTypeOf(queue.VirtualHost) == DeclarationRules.Quorum
            ? queue with
            {
                Policy = queue.Policy.With(QueueArguments.TypeArgument, FieldValue.Of(DeclarationRules.Quorum))
                    .Normalize(),
            }
            : queue;

    internal bool HasPolicies => !PoliciesByHost.IsEmpty;

    internal IEnumerable<PolicyDeclaration> PoliciesOf(string host) => PolicySetOf(host).All;

    /// <summary>The policies that a queue or exchange would get now. Null for none, and for other records.</summary>
    internal AppliedPolicies? SelectPolicies(TopologyRecord resource, PolicyFilter? filter = null) => resource switch
    {
        QueueDeclaration queue => PolicySetOf(queue.VirtualHost).Select(queue, filter),
        ExchangeDeclaration exchange => PolicySetOf(exchange.VirtualHost).Select(exchange, filter),
        _ => null,
    };

    /// <summary>The transient queues for which ACLs use this name.</summary>
    internal IEnumerable<QueueDeclaration> TransientsNamed(string topic) =>
        TransientsByTopic.GetValueOrDefault(topic, []).Select(id => QueuesById[id]);

    /// <summary>The stored policy with the same name and kind.</summary>
    internal PolicyDeclaration? FindPolicy(PolicyDeclaration policy) =>
        FindPolicy(policy.VirtualHost, policy.Name, policy.IsOperator);

    /// <summary>The selected exchanges and queues of a virtual host, in order.</summary>
    internal IEnumerable<TopologyRecord> ResourcesOf(string host, Func<TopologyRecord, bool> selects) =>
    [
        .. InOrder(ExchangesByName.Where(each => each.Key.Host == host && selects(each.Value.Declaration)))
            .Select(each => each.Declaration),
        .. InOrder(QueuesByName.Where(each => each.Key.Host == host && selects(each.Value))),
    ];

    internal QueueDeclaration? FindDelayQueue(ExchangeDeclaration exchange) =>
        FindDeclared(exchange.VirtualHost, DelayQueues.NameOf(exchange.Name));

    internal QueueDeclaration? FindDeclared(string host, string name) => QueuesByName.GetValueOrDefault((host, name));

    /// <summary>The record must have passed <see cref="TopologyPlanner.FindConflict"/>.</summary>
    internal ExchangeTopology Apply(MetadataRecord record) => record switch
    {
        VirtualHostDeclaration host => AddHost(host.Name).Count(host, 1),
        VirtualHostConfigured change => Set(change),
        ExchangeDeclaration exchange => Set(new ExchangeImage(exchange)).Count(exchange, 1).TrackOrphan(exchange),
        QueueDeclaration queue => Set(queue).Count(queue, 1).TrackOrphan(queue).TrackTransient(queue, exists: true),
        PolicyDeclaration policy => Set(policy, isSet: true),
        PoliciesApplied applied => Set(applied),
        QueueOverrides set => Set(QueuesById[set.Queue] with { Overrides = set.Configs.IsEmpty ? null : set }),
        DeclarationRemoved { Declaration: PolicyDeclaration policy } => Set(policy, isSet: false),
        BindingDeclaration binding => Set(binding, isBound: true),
        MessageKeyCreated key => this with { MessageKey = key },
        DeclarationRemoved { Declaration: VirtualHostDeclaration host } => RemoveHost(host),
        DeclarationRemoved { Declaration: QueueDeclaration queue } => RemoveTarget(queue.Id),
        DeclarationRemoved { Declaration: ExchangeDeclaration or BindingDeclaration } removed =>
            Remove([removed.Declaration]),
        _ => throw new MetadataRecordException($"{record.GetType().Name} is not a valid change of exchanges."),
    };

    /// <summary>Removes the declaration of a queue, if it has one, and the bindings to the queue or topic.</summary>
    /// <param name="keepsTopic">The queue has become a plain topic, so the bindings to that stay.</param>
    internal ExchangeTopology RemoveTarget(TopicId id, bool keepsTopic = false)
    {
        ExchangeTopology next = Remove(BindingsTo(id).Where(each => !keepsTopic || each.Kind != BindingKind.Topic));
        return FindDeclared(id) is not { } queue ? next : next.Count(queue, -1).TrackTransient(queue, false) with
        {
            QueuesByName = QueuesByName.Remove((queue.VirtualHost, queue.Name)),
            QueuesById = QueuesById.Remove(id),
            OrphanedQueues = next.OrphanedQueues.Remove(id),
            DelayQueueIds = next.DelayQueueIds.Remove(id),
            Fallbacks = next.Fallbacks.Replace(queue, null),
        };
    }

    internal ExchangeTopology RemoveTransient(Func<QueueDeclaration, bool> isLost) => QueuesById.Values
        .Where(queue => queue.Kind.IsInMemory && isLost(queue))
        .Aggregate(this, (all, queue) => all.RemoveTarget(queue.Id));

    /// <summary>Keeps the auto-delete exchanges, which no client could declare again without the quorum.</summary>
    internal ExchangeTopology WithoutQueuesOf(BrokerId[] owners) => QueuesById.Values
        .Where(queue => owners.Contains(queue.Owner)).SelectMany(queue => BindingsTo(queue.Id))
        .Aggregate(this, (all, binding) => all.Set(binding, isBound: false))
        .RemoveTransient(queue => owners.Contains(queue.Owner));

    private static IEnumerable<T> InOrder<T>(IEnumerable<KeyValuePair<Scoped, T>> all) => all
        .OrderBy(each => each.Key.Host, StringComparer.Ordinal).ThenBy(each => each.Key.Name, StringComparer.Ordinal)
        .Select(each => each.Value);

    private Bindings BindingsTo(End end) => Incoming.GetValueOrDefault(end, BindingDeclaration.None);

    private ExchangeTopology Count(TopologyRecord record, int sign) => record is ExchangeDeclaration { IsBuiltIn: true }
        ? this
        : this with { Bytes = Bytes + (sign * SizeOf(record)) };

    private ExchangeTopology AddHost(string host) => BuiltIn.Aggregate(
        this with { Hosts = Hosts.Add(host, TopologyNames.PrefixOf(host)) },
        (all, each) => all.Set(new ExchangeImage(new(host, each.Name, each.Type))));

    private ExchangeTopology RemoveHost(VirtualHostDeclaration host)
    {
        ExchangeTopology next = RemoveTransient(queue => queue.VirtualHost == host.Name)
            .Remove(from each in ExchangesByName where each.Key.Host == host.Name select each.Value.Declaration);
        next = PoliciesOf(host.Name).Aggregate(next, (all, policy) => all.Set(policy, isSet: false));
        next = next.Set(VirtualHostConfigured.DefaultsOf(host.Name));
        return next.Count(host, -1) with { Hosts = Hosts.Remove(host.Name) };
    }

    private ExchangeTopology Set(VirtualHostConfigured change)
    {
        string host = change.VirtualHost;
        VirtualHostConfigured old = SettingsOf(host), next = change.Over(old);
        return Count(old, -1).Count(next, 1) with
        {
            SettingsByHost = next.Changes(VirtualHostConfigured.DefaultsOf(host))
                ? SettingsByHost.SetItem(host, next)
                : SettingsByHost.Remove(host),
        };
    }

    private PolicyDeclaration? FindPolicy(string host, string? name, bool isOperator) =>
        name is null ? null : PolicySetOf(host).Find(name, isOperator);

    private PolicySet PolicySetOf(string host) => PoliciesByHost.GetValueOrDefault(host, PolicySet.Empty);

    private ExchangeTopology Set(PolicyDeclaration policy, bool isSet)
    {
        string host = policy.VirtualHost;
        PolicySet all = isSet
            ? PolicySetOf(host).With(policy)
            : PolicySetOf(host).Without(policy.Name, policy.IsOperator);
        return this with
        {
            Bytes = Bytes + (isSet ? SizeOf(policy) : 0) - (FindPolicy(policy) is { } old ? SizeOf(old) : 0),
            PoliciesByHost = all.IsEmpty ? PoliciesByHost.Remove(host) : PoliciesByHost.SetItem(host, all),
        };
    }

    private ExchangeTopology Set(PoliciesApplied record)
    {
        string host = record.VirtualHost;
        var applied = AppliedPolicies.Of(
            FindPolicy(host, record.Policy, isOperator: false),
            FindPolicy(host, record.OperatorPolicy, isOperator: true));
        if (!record.Queue.IsEmpty)
            return Set(QueuesById[record.Queue] with { Applied = applied });
        ExchangeImage exchange = ExchangesByName[(host, record.Name)];
        return Set(exchange with { Declaration = exchange.Declaration with { Applied = applied } });
    }

    private ExchangeTopology Set(QueueDeclaration queue) => this with
    {
        QueuesByName = QueuesByName.SetItem((queue.VirtualHost, queue.Name), queue),
        QueuesById = QueuesById.SetItem(queue.Id, queue),
        Fallbacks = Fallbacks.Replace(FindDeclared(queue.Id), queue),
    };

    private ExchangeTopology TrackTransient(QueueDeclaration queue, bool exists)
    {
        if (!queue.Kind.IsInMemory)
            return this;
        ImmutableList<TopicId> ids = TransientsByTopic.GetValueOrDefault(queue.Topic, []);
        ids = exists ? ids.Add(queue.Id) : ids.Remove(queue.Id);
        return this with
        {
            TransientsByTopic =
                ids.IsEmpty ? TransientsByTopic.Remove(queue.Topic) : TransientsByTopic.SetItem(queue.Topic, ids),
        };
    }

    private ExchangeTopology TrackOrphan(ExchangeDeclaration exchange) =>
        exchange.Type == ExchangeDeclaration.Delayed && FindDelayQueue(exchange) is { } queue
            ? TrackOrphan(queue)
            : this;

    private ExchangeTopology TrackOrphan(QueueDeclaration queue) => !queue.Kind.RoutesWhenDue ? this : this with
    {
        DelayQueueIds = DelayQueueIds.Add(queue.Id),
        OrphanedQueues = FindExchange(queue.VirtualHost, queue.Settings.DeadLetterExchange!)
            is { Declaration.Type: ExchangeDeclaration.Delayed }
            ? OrphanedQueues.Remove(queue.Id)
            : OrphanedQueues.Add(queue.Id),
    };

    private ExchangeTopology Set(ExchangeImage image) => this with
    {
        ExchangesByName = ExchangesByName.SetItem((image.Declaration.VirtualHost, image.Declaration.Name), image),
        Fallbacks = Fallbacks.Replace(Find(image.Declaration), image.Declaration),
    };

    private ExchangeTopology Set(BindingDeclaration binding, bool isBound)
    {
        End end = binding.Kind == BindingKind.Exchange
            ? (TopicId.Empty, binding.VirtualHost, binding.Destination)
            : (binding.Target, "", "");
        Bindings incoming = isBound ? BindingsTo(end).Add(binding) : BindingsTo(end).Remove(binding);
        ExchangeImage source = ExchangesByName[(binding.VirtualHost, binding.Source)];
        return Set(source.With(binding, isBound)).Count(binding, isBound ? 1 : -1) with
        {
            Incoming = incoming.IsEmpty ? Incoming.Remove(end) : Incoming.SetItem(end, incoming),
        };
    }

    /// <summary>Not recursive, because a chain of auto-delete exchanges can have any length.</summary>
    private ExchangeTopology Remove(IEnumerable<MetadataRecord> exchangesAndBindings)
    {
        ExchangeTopology next = this;
        var pending = new Stack<MetadataRecord>(exchangesAndBindings);
        while (pending.TryPop(out MetadataRecord? item))
        {
            if (item is BindingDeclaration binding
                && next.FindExchange(binding.VirtualHost, binding.Source) is { } source
                && source.Bindings.TryGetValue(binding, out BindingDeclaration stored))
            {
                next = next.Set(stored, isBound: false);
                if (source is { Declaration.IsAutoDelete: true, Bindings.Count: 1 })
                    pending.Push(source.Declaration);
            }
            else if (item is ExchangeDeclaration { VirtualHost: var host, Name: var name }
                && next.FindExchange(host, name) is { } exchange)
            {
                next = exchange.Bindings.Aggregate(next, (all, each) => all.Set(each, isBound: false));
                next = next.Count(exchange.Declaration, -1);
                next = next with
                {
                    ExchangesByName = next.ExchangesByName.Remove((host, name)),
                    Fallbacks = next.Fallbacks.Replace(exchange.Declaration, null),
                };
                next = next.TrackOrphan(exchange.Declaration);
                foreach (BindingDeclaration incoming in next.BindingsTo(host, name))
                    pending.Push(incoming);
            }
        }

        return next;
    }
}
