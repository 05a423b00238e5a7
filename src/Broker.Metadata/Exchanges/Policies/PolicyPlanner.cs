using Broker.Model;
using ConfigMap = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace Broker.Metadata.Exchanges.Policies;

/// <summary>
/// Decides changes of policies, and what they change in queues and exchanges (docs/design/other-protocols.md). Pure.
/// </summary>
internal static class PolicyPlanner
{
    public static AppliedPolicies? AppliedTo(TopologyRecord resource) =>
        (resource as QueueDeclaration)?.Applied ?? (resource as ExchangeDeclaration)?.Applied;

    /// <summary>The changes apply together, so no queue has a policy that only a part of them would give it.</summary>
    /// <param name="changes">Policies, and removals of policies.</param>
    public static Plan Change(ClusterImage image, IReadOnlyList<TopologyRecord> changes, PolicyFilter? filter = null)
    {
        (ExchangeTopology next, List<TopologyRecord> needed) = (image.Topology, []);
        foreach (TopologyRecord change in changes)
        {
            if (change is PolicyDeclaration policy && Validate(image, policy) is { } invalid)
                return invalid;
            if (!TopologyPlanner.IsDone(next, change))
            {
                needed.Add(change);
                next = next.Apply(change);
            }
        }

        ILookup<string, PolicyDeclaration> changed = needed.Select(PolicyOf).ToLookup(each => each.VirtualHost);
        if (changed.FirstOrDefault(host => HasTooManyAutomata(next, host.Key)) is { Key: var crowded })
        {
            return Plan.Refuse(
                RefusalReason.InvalidRequest,
                $"vhost '{crowded}' would have more than {PolicyPattern.MaxCompiled} patterns that are not plain "
                + "names or prefixes; merge or simplify some");
        }

        return Plan.Of([.. needed, .. changed.SelectMany(host => Reselect(image, next, host, filter))]);
    }

    public static PolicyDeclaration PolicyOf(TopologyRecord change) =>
        (PolicyDeclaration)((change as DeclarationRemoved)?.Declaration ?? change);

    /// <summary>The records that give a new queue or exchange its policies.</summary>
    public static IEnumerable<MetadataRecord> Adopt(ClusterImage image, TopologyRecord created, PolicyFilter? filter) =>
        image.Topology.SelectPolicies(created, filter) is { } applied ? RecordsOf(image, created, applied) : [];

    private static Refusal? Validate(ClusterImage image, PolicyDeclaration policy) =>
        TopologyPlanner.RequireHost(image, policy.VirtualHost)
        ?? (PolicyRules.Check(policy) is { } problem ? TopologyPlanner.Invalid($"{policy}: {problem}") : null);

    private static bool HasTooManyAutomata(ExchangeTopology topology, string host) => topology.PoliciesOf(host)
        .SelectMany(each => PolicyPattern.AutomataOf(each.Pattern)).Distinct().Count() > PolicyPattern.MaxCompiled;

    /// <summary>Only what has a changed policy, or matches one, needs another selection.</summary>
    private static IEnumerable<MetadataRecord> Reselect(
        ClusterImage image, ExchangeTopology next, IGrouping<string, PolicyDeclaration> changed, PolicyFilter? filter)
    {
        var ids = changed.Select(each => each.Id).ToHashSet();
        PolicySet set = changed.Select(next.FindPolicy).OfType<PolicyDeclaration>()
            .Aggregate(PolicySet.Empty, (all, policy) => all.With(policy));
        return from resource in next.ResourcesOf(changed.Key, IsConcerned)
               let applied = next.SelectPolicies(resource, filter)
               where applied != AppliedTo(resource)
               from record in RecordsOf(image, resource, applied)
               select record;

        bool IsConcerned(TopologyRecord resource) => AppliedTo(resource)?.All.Any(each => ids.Contains(each.Id)) == true
            || set.Select(resource, filter) is not null;
    }

    /// <summary>The records that give a queue or exchange these policies in place of its own.</summary>
    internal static IEnumerable<MetadataRecord> RecordsOf(
        ClusterImage image, TopologyRecord resource, AppliedPolicies? applied)
    {
        yield return resource is QueueDeclaration queue
            ? PoliciesApplied.To(queue with { Applied = applied })
            : PoliciesApplied.To((ExchangeDeclaration)resource with { Applied = applied });
        if (resource is not QueueDeclaration before || image.FindTopic(before.Id) is not { } topic)
            yield break;

        (ConfigMap ofTopic, ConfigMap ofGroup) = (topic.Configs, image.ConfigsOfGroup(topic.Name));
        var (old, next) = (before.ImpliedConfigs, (before with { Applied = applied }).ImpliedConfigs);
        foreach (string key in old.Keys.Union(next.Keys).Except(before.Overrides?.Configs ?? []))
        {
            // A config that has another value than the queue's settings imply was set for this queue, and stays.
            ref ConfigMap configs = ref GroupConfigTable.Find(key) is null ? ref ofTopic : ref ofGroup;
            if (configs.GetValueOrDefault(key) is not { } current || current == old.GetValueOrDefault(key))
                configs = next.TryGetValue(key, out string? value) ? configs.SetItem(key, value) : configs.Remove(key);
        }

        if (!ofTopic.SequenceEqual(topic.Configs))
            yield return new TopicConfigsChanged(topic.Id, ofTopic);
        if (!ofGroup.SequenceEqual(image.ConfigsOfGroup(topic.Name)))
            yield return new GroupConfigsChanged(topic.Name, ofGroup);
    }
}
