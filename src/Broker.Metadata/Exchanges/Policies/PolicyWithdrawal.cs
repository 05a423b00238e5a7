using Broker.Metadata.Fields;

namespace Broker.Metadata.Exchanges.Policies;

/// <summary>Whether a policy may apply to a queue or exchange that it matches.</summary>
internal delegate bool PolicyFilter(PolicyDeclaration policy, TopologyRecord resource);

/// <summary>Takes a policy from a queue or exchange to which it may no longer apply, without a loss. Pure.</summary>
internal static class PolicyWithdrawal
{
    /// <summary>The keys by which a policy itself discards messages.</summary>
    private static readonly string[] Discarding =
        ["message-ttl", "expires", "max-length", "max-length-bytes", "deduplication-window"];

    /// <summary>The queues and exchanges that have a policy which the filter rejects.</summary>
    public static IEnumerable<TopologyRecord> FindForbidden(ExchangeTopology topology, PolicyFilter filter) =>
        topology.Exchanges.Select(TopologyRecord (each) => each.Declaration).Concat(topology.Queues)
            .Where(each => PolicyPlanner.AppliedTo(each)?.Policy is { } policy && !filter(policy, each));

    /// <summary>
    /// The first change that discards nothing: the next policy that matches, no policy, or only switching off the
    /// queue's configs that discard. Empty if nothing more can change.
    /// </summary>
    public static MetadataRecord[] Plan(
        ClusterImage image, TopologyRecord resource, PolicyFilter filter, ReviewContext context)
    {
        AppliedPolicies current = PolicyPlanner.AppliedTo(resource)!;
        PolicyDeclaration harmless = current.Policy! with
        {
            Definition = FieldTable.Of(current.Policy.Definition.Fields
                .Where(each => !Discarding.Contains(each.Name)).Select(each => (each.Name, each.Value))),
        };
        MetadataRecord[][] candidates =
        [
            [.. RecordsOf(image.Topology.SelectPolicies(resource, filter))],
            [.. RecordsOf(AppliedPolicies.Of(null, current.Operator))],
            [.. RecordsOf(AppliedPolicies.Of(harmless, current.Operator)).Where(each => each is not PoliciesApplied)],
        ];
        return Array.Find(candidates, KeepsData) ?? [];

        IEnumerable<MetadataRecord> RecordsOf(AppliedPolicies? next) => PolicyPlanner.RecordsOf(image, resource, next);

        bool KeepsData(MetadataRecord[] records) => records is [_, ..]
            && new MetadataReview(image, image.Apply(records, image.Index + 1), context) is var review
            && !review.LossesOf(records).Any(loss => !loss.IsOfMissingExchange) && review.RefusalOf(records) is null;
    }
}
