using Broker.Metadata.Exchanges.Policies;
using Broker.Model;

namespace Broker.Metadata.Exchanges;

/// <summary>
/// Decides changes of the <see cref="ExchangeTopology"/>. A change that is already made needs no record. Anything that
/// is missing is refused as <see cref="RefusalReason.UnknownTopic"/>.
/// </summary>
internal static class TopologyPlanner
{
    public static Plan Change(ClusterImage image, TopologyRecord record, PolicyFilter? filter = null)
    {
        if (Invalid(FindProblem(image.Topology, record)) is { } refusal)
            return refusal;
        if (record is VirtualHostConfigured set)
            return set.PlanFor(image);
        if (IsDone(image.Topology, record))
            return Plan.Nothing;
        return FindConflict(image, record) is { } conflict ? conflict
            : Plan.Of([record, .. PolicyPlanner.Adopt(image, record, filter)]);
    }

    /// <summary>Why the record cannot be applied. Logs are replayed with these rules, so never tighten them.</summary>
    internal static Refusal? FindConflict(ClusterImage image, TopologyRecord record) => record switch
    {
        _ when IsDone(image.Topology, record) => Invalid("the change is already made"),
        ExchangeDeclaration exchange => RequireHost(image, exchange.VirtualHost),
        QueueDeclaration queue => RequireHost(image, queue.VirtualHost) ?? FindConflict(image, queue),
        BindingDeclaration binding => FindMissingEnd(image, binding),
        PolicyDeclaration policy => RequireHost(image, policy.VirtualHost),
        VirtualHostConfigured set => RequireHost(image, set.VirtualHost),
        PoliciesApplied applied when image.Topology.Find(applied) is null => Missing($"'{applied.Name}'"),
        QueueOverrides set when image.Topology.FindDeclared(set.Queue) is null => Missing($"queue id {set.Queue}"),
        _ => null,
    };

    internal static bool IsDone(ExchangeTopology topology, MetadataRecord record) => record switch
    {
        VirtualHostDeclaration host => topology.Hosts.ContainsKey(host.Name),
        ExchangeDeclaration exchange => topology.FindExchange(exchange.VirtualHost, exchange.Name) is not null,
        QueueDeclaration queue => topology.FindDeclared(queue.Id) is not null,
        BindingDeclaration binding => topology.Contains(binding),
        VirtualHostConfigured set => !set.Changes(topology.SettingsOf(set.VirtualHost)),
        MessageKeyCreated => topology.MessageKey is not null,
        PolicyDeclaration policy => policy.HasSameEffectAs(topology.FindPolicy(policy)),
        DeclarationRemoved { Declaration: PolicyDeclaration policy } => topology.FindPolicy(policy) is null,
        DeclarationRemoved removed => !IsDone(topology, removed.Declaration),
        _ => false,
    };

    private static string? FindProblem(ExchangeTopology topology, TopologyRecord record) => record switch
    {
        VirtualHostDeclaration host => Check(topology, host.Name),
        ExchangeDeclaration exchange => topology.FindExchange(exchange.VirtualHost, exchange.Name) is { } current
            ? DeclarationRules.Compare(current.Declaration, exchange)
            : DeclarationRules.Check(exchange),
        QueueDeclaration queue => DeclarationRules.Check(queue),
        BindingDeclaration binding when topology.FindExchange(binding.VirtualHost, binding.Source) is { } source =>
            DeclarationRules.Check(binding, source.Declaration),
        DeclarationRemoved { Declaration: VirtualHostDeclaration { Name: TopologyNames.DefaultHost } } =>
            "the default vhost cannot be deleted",
        DeclarationRemoved { Declaration: VirtualHostDeclaration host }
            when topology.Queues.Count(each => each.VirtualHost == host.Name) is > 0 and int count =>
            $"vhost '{host.Name}' has {count} queue(s); delete them first",
        DeclarationRemoved { Declaration: ExchangeDeclaration exchange, IfUnused: true }
            when topology.FindExchange(exchange.VirtualHost, exchange.Name) is { Bindings.IsEmpty: false } =>
            $"{exchange} in use",
        _ => null,
    };

    private static string? Check(ExchangeTopology topology, string host)
    {
        string prefix = TopologyNames.PrefixOf(host);
        return host == "" ? "a vhost needs a name"
            : topology.Hosts.FirstOrDefault(each => each.Value == prefix && each.Key != host).Key is { } other
                ? $"vhost '{host}' would have the prefix '{prefix}' of vhost '{other}'; choose another name"
            : DeclarationRules.CheckSizes(default, host);
    }

    private static Refusal? FindConflict(ClusterImage image, QueueDeclaration queue)
    {
        // Until this record, the queue's own new topic looks like a native queue.
        if (image.FindDeclaration(queue.VirtualHost, queue.Name) is { } other && other.Id != queue.Id)
            return new(RefusalReason.TopicAlreadyExists, $"{queue} was declared concurrently; try again");
        if (queue.Kind.OwnsTopic)
            return image.FindTopic(queue.Id) is null ? Missing($"{queue}") : null;
        return image.IsAlive(queue.Owner) && image.Brokers[queue.Owner].Process == queue.Process
            ? null
            : new(RefusalReason.StaleBroker, $"broker {queue.Owner} is fenced; connect to another one");
    }

    private static Refusal? FindMissingEnd(ClusterImage image, BindingDeclaration binding)
    {
        (string host, string name) = (binding.VirtualHost, binding.Destination);
        return binding.Kind switch
        {
            _ when image.Topology.FindExchange(host, binding.Source) is null =>
                Missing(TopologyNames.OfExchange(host, binding.Source)),
            BindingKind.Exchange when image.Topology.FindExchange(host, name) is null =>
                Missing(TopologyNames.OfExchange(host, name)),
            BindingKind.Queue when image.FindDeclaration(host, name)?.Id != binding.Target =>
                Missing(TopologyNames.OfQueue(host, name)),
            BindingKind.Topic when image.FindTopic(name)?.Id != binding.Target => Missing($"topic '{name}'"),
            _ => null,
        };
    }

    internal static Refusal? RequireHost(ClusterImage image, string host) =>
        image.Topology.Hosts.ContainsKey(host) ? null : Missing($"vhost '{host}'");

    private static Refusal Missing(string subject) => new(RefusalReason.UnknownTopic, $"no {subject}");

    internal static Refusal? Invalid(string? text) => text is null ? null : new(RefusalReason.InvalidRequest, text);
}
