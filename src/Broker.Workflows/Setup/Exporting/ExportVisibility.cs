using Broker.Client;
using Broker.Protocol.Admin.Access;

namespace Broker.Workflows.Setup.Exporting;

/// <summary>Finds the sections of an export that may lack resources, because ACLs hide those from its user.</summary>
internal static class ExportVisibility
{
    // The other sections need a permission on the cluster, and are then complete. Protections are never pruned.
    private static readonly (ListedKinds Listing, ResourceKind Section)[] Sections =
    [
        (ListedKinds.Topics, ResourceKinds.Topics), (ListedKinds.Topics, ResourceKinds.Queues),
        (ListedKinds.Groups, ResourceKinds.Groups), (ListedKinds.VirtualHosts, ResourceKinds.Hosts),
        (ListedKinds.Exchanges, ResourceKinds.Exchanges), (ListedKinds.DeclaredQueues, ResourceKinds.DeclaredQueues),
        (ListedKinds.Bindings, ResourceKinds.Bindings), (ListedKinds.Policies, ResourceKinds.Policies),
        (ListedKinds.Teams, ResourceKinds.Teams),
    ];

    /// <summary>Null for Apache Kafka.</summary>
    public static Task<Visibility?> DescribeAsync(BrokerClient client, SetupScope scope, CancellationToken token) =>
        client.AdminClient.Operations.TryRunAsync(
            AccessOperations.DescribeVisibility, new(scope.Prefixes), "cannot check permissions", token);

    public static async Task<HashSet<ResourceKind>> FindPartialAsync(
        ClusterState cluster, SetupScope scope, Visibility? reported)
    {
        ListedKinds hidden = reported?.Hidden ?? await AclProbe.FindHiddenAsync(cluster, scope);

        // Without its configs, a topic is not exported, and may be a queue.
        if (scope.Kinds.Intersect([ResourceKinds.Topics, ResourceKinds.Queues]).Any()
            && (await cluster.TopicsAsync()).Values.Any(at => at.Configs.Denial is not null && scope.Includes(at.Name)))
        {
            hidden |= ListedKinds.Topics;
        }

        return [.. Sections.Where(each => hidden.HasFlag(each.Listing)).Select(each => each.Section)];
    }

    /// <summary>Whether the denial of a resource means that another user could read it.</summary>
    public static bool DependsOnUser(ResourceKind kind) => Array.Exists(Sections, each => each.Section == kind);
}
