using System.Collections.Immutable;
using Broker.Model;
using Bindings = System.Collections.Immutable.ImmutableSortedSet<Broker.Metadata.Exchanges.BindingDeclaration>;
using End = (Broker.Model.TopicId Target, string Host, string Exchange);
using Scoped = (string Host, string Name);

namespace Broker.Metadata.Exchanges;

/// <summary>
/// The virtual hosts, exchanges, declared queues and bindings of an image (decision 0105). Both ends of every binding
/// exist. Immutable, and the same object until something in it changes.
/// </summary>
public sealed record ExchangeTopology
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

    private ImmutableDictionary<Scoped, ExchangeImage> ExchangesByName { get; init; } = [];

    private ImmutableDictionary<Scoped, QueueDeclaration> QueuesByName { get; init; } = [];

    private ImmutableDictionary<TopicId, QueueDeclaration> QueuesById { get; init; } = [];

    private ImmutableDictionary<End, Bindings> Incoming { get; init; } = [];

    /// <summary>Estimates the heap bytes of a declaration and its index entries.</summary>
    public static long SizeOf(MetadataRecord record)
    {
        return record switch
        {
            VirtualHostDeclaration host => Of(BuiltIn.Length + 1, 0, host.Name),
            ExchangeDeclaration e => Of(2, e.Arguments.Encoded.Length, e.VirtualHost, e.Name, e.Principal),
            QueueDeclaration q => Of(
                2, q.Arguments.Encoded.Length + q.Policy.Encoded.Length, q.VirtualHost, q.Name, q.Topic, q.Principal,
                q.Creator),
            BindingDeclaration b => Of(
                3 + b.RoutingKey.AsSpan().Count('.'), b.Arguments.Encoded.Length, b.VirtualHost, b.Source,
                b.Destination, b.RoutingKey, b.Principal),
            _ => 0,
        };

        static long Of(int entries, int bytes, params string?[] texts) =>
            (entries * ImageSizes.Entry) + bytes + texts.Sum(text => 2 * (text?.Length ?? 0));
    }

    public ExchangeImage? FindExchange(string host, string name) => ExchangesByName.GetValueOrDefault((host, name));

    /// <summary>Null for a native queue, and for any other topic.</summary>
    public QueueDeclaration? FindQueue(TopicId id) => QueuesById.GetValueOrDefault(id);

    public bool Contains(BindingDeclaration binding) =>
        FindExchange(binding.VirtualHost, binding.Source)?.Bindings.Contains(binding) == true;

    /// <summary>The stored form of a declaration, which is the same object until it is removed.</summary>
    public TopologyRecord? Find(TopologyRecord? declaration) => declaration switch
    {
        ExchangeDeclaration exchange => FindExchange(exchange.VirtualHost, exchange.Name)?.Declaration,
        QueueDeclaration queue => FindQueue(queue.Id),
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
        .. Exchanges.Select(each => each.Declaration).Where(each => !each.IsBuiltIn),
        .. Queues,
        .. Exchanges.SelectMany(each => each.Bindings),
        .. new[] { MessageKey }.OfType<TopologyRecord>(),
    ];

    internal QueueDeclaration? FindDeclared(string host, string name) => QueuesByName.GetValueOrDefault((host, name));

    /// <summary>The record must have passed <see cref="TopologyPlanner.FindConflict"/>.</summary>
    internal ExchangeTopology Apply(MetadataRecord record) => record switch
    {
        VirtualHostDeclaration host => AddHost(host.Name).Count(host, 1),
        ExchangeDeclaration exchange => Set(new(exchange)).Count(exchange, 1),
        QueueDeclaration queue => Count(queue, 1) with
        {
            QueuesByName = QueuesByName.Add((queue.VirtualHost, queue.Name), queue),
            QueuesById = QueuesById.Add(queue.Id, queue),
        },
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
        return FindQueue(id) is not { } queue ? next : next.Count(queue, -1) with
        {
            QueuesByName = QueuesByName.Remove((queue.VirtualHost, queue.Name)),
            QueuesById = QueuesById.Remove(id),
        };
    }

    internal ExchangeTopology RemoveTransient(Func<QueueDeclaration, bool> isLost) => QueuesById.Values
        .Where(queue => queue.IsTransient && isLost(queue)).Aggregate(this, (all, queue) => all.RemoveTarget(queue.Id));

    private static IEnumerable<T> InOrder<T>(ImmutableDictionary<Scoped, T> all) => all
        .OrderBy(each => each.Key.Host, StringComparer.Ordinal).ThenBy(each => each.Key.Name, StringComparer.Ordinal)
        .Select(each => each.Value);

    private Bindings BindingsTo(End end) => Incoming.GetValueOrDefault(end, BindingDeclaration.None);

    private ExchangeTopology Count(TopologyRecord record, int sign) => record is ExchangeDeclaration { IsBuiltIn: true }
        ? this
        : this with { Bytes = Bytes + (sign * SizeOf(record)) };

    private ExchangeTopology AddHost(string host) => BuiltIn.Aggregate(
        this with { Hosts = Hosts.Add(host, TopologyNames.PrefixOf(host)) },
        (all, each) => all.Set(new(new ExchangeDeclaration(host, each.Name, each.Type))));

    private ExchangeTopology RemoveHost(VirtualHostDeclaration host)
    {
        ExchangeTopology next = RemoveTransient(queue => queue.VirtualHost == host.Name)
            .Remove(from each in ExchangesByName where each.Key.Host == host.Name select each.Value.Declaration);
        return next.Count(host, -1) with { Hosts = Hosts.Remove(host.Name) };
    }

    private ExchangeTopology Set(ExchangeImage image) => this with
    {
        ExchangesByName = ExchangesByName.SetItem((image.Declaration.VirtualHost, image.Declaration.Name), image),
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
                next = next with { ExchangesByName = next.ExchangesByName.Remove((host, name)) };
                foreach (BindingDeclaration incoming in next.BindingsTo((TopicId.Empty, host, name)))
                    pending.Push(incoming);
            }
        }

        return next;
    }
}
