using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;

namespace Broker.Metadata;

/// <summary>
/// Finds the bindings, exchanges and policies that a change removes although none of its records names them. It
/// compares two images outward from what the records name, so it needs no rule of auto-deletion. Pure.
/// </summary>
/// <param name="all">The records of the whole change.</param>
internal sealed class Cascade(ClusterImage before, ClusterImage after, IEnumerable<MetadataRecord> all)
{
    private const int MaxNamed = 5;

    private readonly ExchangeTopology _old = before.Topology;
    private readonly HashSet<TopologyRecord?> _named =
        [.. all.Select(each => before.Topology.Find((each as DeclarationRemoved)?.Declaration as TopologyRecord))];

    /// <summary>One line for each type of what goes with these records. They may be a part of the change.</summary>
    /// <param name="isVisible">What the caller may not describe is only counted.</param>
    public IEnumerable<string> Describe(IEnumerable<MetadataRecord> records, Func<TopologyRecord, bool> isVisible) =>
        from removed in Of(records)
        where removed is not ExchangeDeclaration { IsBuiltIn: true }
        group removed by removed switch
        {
            BindingDeclaration => "binding(s)",
            ExchangeDeclaration => "exchange(s)",
            _ => "policies",
        } into same
        let names = same.Where(isVisible).Take(MaxNamed).Select(NameOf).ToList()
        let shown = names.Count == 0 ? "" : $": {string.Join(", ", names)}{(names.Count < same.Count() ? ", ..." : "")}"
        select $"it also deletes {same.Count()} {same.Key}{shown}";

    private static string NameOf(TopologyRecord removed) => removed switch
    {
        BindingDeclaration it => $"'{it.Source}' to {it.Kind.ToString().ToLowerInvariant()} '{it.Destination}'"
            + (it.RoutingKey == "" ? "" : $" with key '{it.RoutingKey}'"),
        ExchangeDeclaration exchange => $"'{exchange.Name}'",
        _ => $"'{((PolicyDeclaration)removed).Name}'",
    };

    private IEnumerable<TopologyRecord> Of(IEnumerable<MetadataRecord> records)
    {
        HashSet<TopologyRecord> seen = [];
        for (Queue<MetadataRecord> pending = new(records); pending.TryDequeue(out MetadataRecord? record);)
        {
            foreach (TopologyRecord next in AttachedTo(record))
            {
                DeclarationRemoved removal = new(next);
                if (TopologyPlanner.IsDone(after.Topology, removal) && !_named.Contains(next) && seen.Add(next))
                {
                    pending.Enqueue(removal);
                    yield return next;
                }
            }
        }
    }

    private IEnumerable<TopologyRecord> AttachedTo(MetadataRecord record) => record switch
    {
        TopicDeleted deleted => _old.BindingsTo(deleted.Topic),
        TopicConfigsChanged changed when after.FindQueue(changed.Topic) is null => _old.BindingsTo(changed.Topic),
        DeclarationRemoved { Declaration: QueueDeclaration { Id: var id } } => _old.BindingsTo(id),
        DeclarationRemoved { Declaration: BindingDeclaration it } =>
            _old.FindExchange(it.VirtualHost, it.Source) is { } source ? [source.Declaration] : [],
        DeclarationRemoved { Declaration: ExchangeDeclaration it } =>
            _old.BindingsTo(it.VirtualHost, it.Name).Union(_old.FindExchange(it.VirtualHost, it.Name)?.Bindings ?? []),
        DeclarationRemoved { Declaration: VirtualHostDeclaration { Name: var host } } =>
        [
            .. _old.ResourcesOf(host, each => each is ExchangeDeclaration),
            .. _old.PoliciesOf(host).OrderBy(each => each.Name, StringComparer.Ordinal),
        ],
        _ => [],
    };
}
