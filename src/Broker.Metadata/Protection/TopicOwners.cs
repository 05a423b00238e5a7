using Broker.Metadata.Exchanges;
using Broker.Model.Acls;

namespace Broker.Metadata;

/// <summary>Compares the owners that ACLs give two names, so that no protection binds another team. Pure.</summary>
internal static class TopicOwners
{
    private const string Everyone = "User:*";

    /// <summary>Whether everyone who can protect the name could also protect the topic.</summary>
    public static bool MayProtect(ClusterImage image, string name, string topic) =>
        OwnersOf(image, name) is [] || OwnersOwn(image, name, topic);

    /// <summary>A name without owners belongs to the administrators, and they have not consented for a team.</summary>
    public static bool OwnersOwn(ClusterImage image, string name, string other)
    {
        (string[] owners, string[] others) = (OwnersOf(image, name), WithMembers(image, OwnersOf(image, other)));
        return others.Contains(Everyone) || (owners is [] ? others is [] : !owners.Except(others).Any());
    }

    private static string[] WithMembers(ClusterImage image, string[] owners) =>
    [
        .. owners,
        .. from owner in owners
           from acl in image.Access.AclsNamed(AclResourceType.User, owner)
           where acl.Permission == AclPermission.Allow
           select acl.Principal,
    ];

    /// <summary>A team that is denied only Alter, so that it cannot lift a protection, still owns its topics.</summary>
    private static string[] OwnersOf(ClusterImage image, string topic)
    {
        QueueDeclaration? declared = image.FindQueue(topic)?.Declaration;
        string host = image.Topology.HostOf(topic);
        ILookup<AclPermission, AclBinding> acls = Enumerable.Range(0, topic.Length + 1).Select(end => topic[..end])
            .Append(AclBinding.Wildcard).Append(AclBinding.VirtualHostPrefix + host)
            .SelectMany(name => image.Access.AclsNamed(AclResourceType.Topic, name))
            .Concat(declared is null ? [] : image.Access.AclsStartingWith(AclResourceType.Topic, AmqpAclName.Prefix))
            .Where(acl => acl.Operation is AclOperation.All or AclOperation.Alter or AclOperation.Delete)
            .Where(Matches)
            .ToLookup(acl => acl.Permission);
        return
        [
            .. acls[AclPermission.Allow].Select(acl => acl.Principal).Except(
                from acl in acls[AclPermission.Deny] where acl.Operation == AclOperation.All select acl.Principal),
        ];

        bool Matches(AclBinding acl) => acl.ResourceName switch
        {
            _ when AmqpAclName.Of(acl) is { } named => named.IsQueue && declared?.VirtualHost == named.Host
                && DelayQueues.TopicStemOf(declared) is var name
                && (acl.PatternType == AclPatternType.Prefixed
                    ? name.StartsWith(named.Name, StringComparison.Ordinal)
                    : name == named.Name),
            var ofHost when ofHost.StartsWith(AclBinding.VirtualHostPrefix, StringComparison.Ordinal) =>
                host == ofHost[AclBinding.VirtualHostPrefix.Length..],
            var prefix when acl.PatternType == AclPatternType.Prefixed =>
                topic.StartsWith(prefix, StringComparison.Ordinal),
            var literal => literal == topic || literal == AclBinding.Wildcard,
        };
    }
}
