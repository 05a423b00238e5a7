using Broker.Protocol.Admin.Access;
using Broker.Workflows.Setup.Exporting;

namespace Broker.Workflows.Setup;

/// <summary>Finds the pruned sections that may have further resources, which ACLs hide from the caller.</summary>
internal static class PruneVisibility
{
    public static async Task<IEnumerable<string>> CheckAsync(SetupPlan plan)
    {
        if (!plan.Options.Prune || plan.File.Rules.IsPartialExport)
            return [];

        (SetupScope selected, SetupScope pruned) = (plan.Options.Scope, plan.File.Rules.Pruned);
        SetupScope scope = selected with
        {
            Prefixes = [.. selected.Prefixes.Where(pruned.Includes).Union(pruned.Prefixes.Where(selected.Includes))],
        };
        ResourceKind[] kinds =
        [
            .. scope.Kinds.Where(kind => plan.File.Sections.GetValueOrDefault(kind) is { IsPartial: false })
                .Where(ExportVisibility.DependsOnUser),
        ];
        if (kinds is [] || (scope.Prefixes is [] && selected.Prefixes is not []))
            return [];

        ClusterState cluster = plan.Cluster;
        Visibility? reported = await ExportVisibility.DescribeAsync(cluster.Client, scope, cluster.Token);
        HashSet<ResourceKind> partial = await ExportVisibility.FindPartialAsync(cluster, scope, reported);

        // Apache Kafka does not report what it hides, so only its ACLs show that.
        string grant = reported is null ? "on the cluster and on all of them" : "on all of them";
        return kinds.Where(partial.Contains).Select(kind =>
            $"section '{kind.Section}' may have resources that this user cannot see, which are not pruned; select the "
            + $"user's own with --prefix, or grant it Describe and DescribeConfigs {grant}");
    }
}
