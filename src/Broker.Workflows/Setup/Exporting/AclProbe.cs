using Broker.Client;
using Broker.Client.Administration;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Access;
using Broker.Protocol.Messages;

namespace Broker.Workflows.Setup.Exporting;

/// <summary>
/// Finds what may be hidden in a cluster that does not report it. Permissions differ only between the patterns of ACLs,
/// so it tries one name of each pattern. That needs no knowledge of the caller's name, roles or address.
/// </summary>
internal static class AclProbe
{
    /// <summary>After a prefix, it gives a name that no longer pattern matches.</summary>
    private const string AnyName = "broker-export-probe";

    public static async Task<ListedKinds> FindHiddenAsync(ClusterState cluster, SetupScope scope)
    {
        AclBinding[] acls;
        try
        {
            acls = [.. await cluster.Client.Acls.ListAsync(null, cluster.Token)];
        }
        catch (RequestException e) when (ClusterState.IsUnavailable(e))
        {
            return e.Code == ErrorCode.SecurityDisabled ? ListedKinds.None : ListedKinds.All;
        }

        // Describe on the cluster, which listing ACLs needs, shows all virtual hosts, policies and teams.
        AclBinding[] ofTopics = Array.FindAll(acls, acl => acl.ResourceType == AclResourceType.Topic);
        ListedKinds hidden = ListedKinds.None;
        if (await HidesTopicsAsync(cluster, scope, ofTopics))
            hidden |= ListedKinds.Topics | ListedKinds.DeclaredQueues | ListedKinds.Bindings;
        if (!await cluster.AllowsAsync(AclOperation.DescribeConfigs))
            hidden |= ListedKinds.Groups;
        if (await HidesExchangesAsync(cluster, ofTopics))
            hidden |= ListedKinds.Exchanges | ListedKinds.Bindings;
        return hidden;
    }

    private static string NameAfter(string prefix) =>
        prefix + AnyName[..Math.Clamp(TopicNames.MaxLength - prefix.Length, 0, AnyName.Length)];

    private static string NameIn(AclBinding acl) =>
        acl.ResourceName.StartsWith(AclBinding.VirtualHostPrefix, StringComparison.Ordinal)
            ? NameAfter(TopologyNames.PrefixOf(acl.ResourceName[AclBinding.VirtualHostPrefix.Length..]))
            : acl.PatternType == AclPatternType.Prefixed ? NameAfter(acl.ResourceName) : acl.ResourceName;

    private static async Task<bool> HidesTopicsAsync(ClusterState cluster, SetupScope scope, AclBinding[] acls)
    {
        IEnumerable<string> names = scope.Prefixes.DefaultIfEmpty("").Select(NameAfter).Union(acls.Select(NameIn))
            .Where(name => scope.Includes(name) && TopicNames.Check(name) is null && !GeneratedTopics.IsOfBroker(name));
        foreach (string[] batch in names.Chunk(ClusterState.BatchSize))
        {
            MetadataRequest request = new() { Topics = new(), AllowAutoTopicCreation = false };
            foreach (string name in batch)
                request.Topics.Add().Name = name;
            MetadataResponse response = await cluster.Client.SendToControllerAsync(request, cluster.Token);
            if (response.Topics.Any(topic => topic.ErrorCode == ErrorCode.TopicAuthorizationFailed))
                return true;
        }

        return false;
    }

    /// <summary>No request tries the name of an exchange, so only the listed ones prove a permission.</summary>
    private static async Task<bool> HidesExchangesAsync(ClusterState cluster, AclBinding[] acls)
    {
        try
        {
            var topology = await cluster.TopologyAsync();
            string[] listed = [.. topology.Exchanges.Select(each =>
                AclBinding.ExchangePrefix + TopologyNames.PrefixOf(each.VirtualHost) + each.Name)];
            bool isOpen = await IsOpenAsync(cluster);
            return topology.VirtualHosts.Select(host => host.Name)
                    .Except(topology.Exchanges.Where(each => each.IsBuiltIn).Select(each => each.VirtualHost)).Any()
                || acls.Any(acl => acl.ResourceName.StartsWith(AclBinding.ExchangePrefix, StringComparison.Ordinal)
                    && acl.ResourceName != AclBinding.ExchangePrefix + AclBinding.Wildcard
                    && (isOpen || acl is
                    {
                        Permission: AclPermission.Deny, Operation: AclOperation.Describe or AclOperation.All,
                    })
                    && !Array.Exists(listed, acl.AppliesTo));
        }
        catch (RequestException e) when (ClusterState.IsUnavailable(e))
        {
            return false;
        }
    }

    /// <summary>Whether an ACL that allows something for one user may hide its resource from the others.</summary>
    private static async Task<bool> IsOpenAsync(ClusterState cluster) =>
        !await cluster.AllowsAsync(AclOperation.DescribeConfigs)
        || (await cluster.Configs.DescribeAsync((await cluster.BrokersAsync())[0])).Static.Inherited
            .GetValueOrDefault("allow.everyone.if.no.acl.found") != "false";
}
