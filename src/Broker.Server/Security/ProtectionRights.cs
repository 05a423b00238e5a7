using Broker.Metadata;
using Broker.Model.Acls;

namespace Broker.Server.Security;

/// <summary>Which callers may change or override a protection.</summary>
internal static class ProtectionRights
{
    /// <summary>Whether the caller could lift every protection of the topic, and so may override them once.</summary>
    public static bool MayOverride(this Authorizer authorizer, CallContext call, ClusterImage image, string topic) =>
        authorizer.Allows(call, AclOperation.Alter, Resource.Cluster)
        || ProtectedNames.Covering(image, topic).All(each =>
            authorizer.Allows(call, AclOperation.Alter, Resource.Topic(each.Name))
            && (!each.IsPrefix || authorizer.OwnsPrefix(call, image, each.Name)));

    /// <summary>A longer prefix or a topic within the prefix may belong to another team.</summary>
    public static bool OwnsPrefix(this Authorizer authorizer, CallContext call, ClusterImage image, string prefix)
    {
        IEnumerable<string> prefixes = NameOwner.AllOf(image).Select(owner => owner.Prefix).Append(prefix).Concat(
            from acl in image.Access.AclsStartingWith(AclResourceType.Topic, prefix)
            where acl.PatternType == AclPatternType.Prefixed
            select acl.ResourceName);
        return prefixes.Where(IsWithin)
                .All(each => authorizer.AllowsAll(call, AclOperation.Alter, Resource.Topic(each)))
            && image.TopicsStartingWith(prefix)
                .All(topic => authorizer.Allows(call, AclOperation.Alter, Resource.Topic(topic)));

        bool IsWithin(string name) => name.StartsWith(prefix, StringComparison.Ordinal);
    }
}
