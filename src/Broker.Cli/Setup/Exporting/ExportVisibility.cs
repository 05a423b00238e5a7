using System.Text.Json;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Protocol;
using Broker.Protocol.Admin.Access;
using Broker.Protocol.Messages;

namespace Broker.Cli.Setup.Exporting;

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

    /// <summary>Null for Apache Kafka, and for brokers up to 1.3.0.</summary>
    public static async Task<Visibility?> DescribeAsync(BrokerClient client, SetupScope scope, CancellationToken token)
    {
        var operation = AccessOperations.DescribeVisibility;
        AdminRequest request = new()
        {
            Operation = operation.Name,
            TimeoutMs = 10_000,
            Body = JsonSerializer.SerializeToUtf8Bytes(new(scope.Prefixes), operation.Request),
        };
        try
        {
            AdminResponse response = await client.SendToControllerAsync(request, token);
            return response.ErrorCode == ErrorCode.None
                ? JsonSerializer.Deserialize(response.Body.Span, operation.Response)
                : throw new RequestException(response.ErrorCode, "cannot check permissions", response.ErrorMessage);
        }
        catch (RequestException e) when (e.Code == ErrorCode.UnsupportedVersion)
        {
            return null;
        }
    }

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
