using System.Net;
using System.Text.RegularExpressions;
using Broker.Metadata;
using Broker.Model.Acls;

namespace Broker.Server.Security;

/// <summary>
/// Validates new ACLs. Unlike Kafka, it refuses those that can never match, because such a DENY would silently protect
/// nothing. Stored ACLs are not validated, so that they stay readable and removable. Pure.
/// </summary>
internal static partial class AclRules
{
    private const int MaxTextLength = 1024;
    private const string RolePrefix = "Role:";

    /// <summary>The subject of a wildcard certificate, as in <c>CN=*.example.com</c>, has a real asterisk.</summary>
    [GeneratedRegex(@"(?<=[:=])\*\.")]
    private static partial Regex CertificateWildcard { get; }

    public static bool IsDefined(AclFilter filter) => Enum.IsDefined(filter.ResourceType)
        && Enum.IsDefined(filter.PatternType) && Enum.IsDefined(filter.Operation) && Enum.IsDefined(filter.Permission);

    /// <summary>Why the ACL cannot be created, or null.</summary>
    public static string? Check(AclBinding acl) => acl switch
    {
        _ when !IsDefined(AclFilter.Of(acl)) => "The resource type, pattern type, operation or permission is unknown.",
        { ResourceType: AclResourceType.Any } or { Operation: AclOperation.Any } or { Permission: AclPermission.Any }
            or { PatternType: AclPatternType.Any or AclPatternType.Match } => "Any and Match are for filters only.",
        { ResourceName.Length: 0 or > MaxTextLength } or { Principal.Length: > MaxTextLength } =>
            $"The resource name and the principal must have 1 to {MaxTextLength} characters.",
        { ResourceType: AclResourceType.Cluster, ResourceName: not AclBinding.ClusterName } =>
            $"The name of the cluster resource is '{AclBinding.ClusterName}'.",
        _ when acl.Host != AclBinding.Wildcard && ClientAddress.Normalize(acl.Host) is null
            && ClientAddress.RangeOf(acl.Host) is null =>
            "The host must be an IP address, a range such as 10.0.0.0/8, or *. Host names are not supported.",
        _ when WhyUnmatched(acl) is { } reason => $"The ACL can never match: {reason}.",
        _ when AclIndex.IsMembership(acl)
            && acl != AclBinding.RoleMember(acl.ResourceName[RolePrefix.Length..], acl.Principal.Split(':', 2)[1]) =>
            "A role membership allows All to a user from every host, on a literal name. Roles cannot be nested.",
        _ => null,
    };

    /// <summary>Why no request can match the ACL, and what to write instead; or null.</summary>
    public static string? WhyUnmatched(AclBinding acl) =>
        CheckPrincipal(acl.Principal) ?? CheckHost(acl.Host) ?? CheckName(AclIndex.WithEffectiveType(acl))
        ?? CheckOperation(AclIndex.WithEffectiveType(acl));

    private static string? CheckPrincipal(string principal) => principal.Split(':', 2) switch
    {
        ["User", AclBinding.Wildcard] => null,
        not ["User" or "Role", not ""] => $"no client is '{principal}'; write User:NAME or Role:NAME, in this case",
        [_, var name] when name.Trim() != name => $"the name in '{principal}' starts or ends with a space; remove it",
        _ when CertificateWildcard.Replace(principal, "").Contains('*') =>
            $"the '*' in '{principal}' is no wildcard; use User:* for all users, or a role for several",
        _ => null,
    };

    private static string? CheckHost(string host) =>
        IPAddress.TryParse(host, out IPAddress? address) && address.GetAddressBytes().All(part => part == 0)
            ? $"no client has the address {host}; use '*' for all hosts"
            : null;

    private static string? CheckName(AclBinding acl)
    {
        (string name, bool isPrefix) = (acl.ResourceName, acl.PatternType == AclPatternType.Prefixed);
        return acl.ResourceType switch
        {
            // Kafka's tools create these for delegation tokens, which no request here uses.
            AclResourceType.DelegationToken => null,
            AclResourceType.User when !name.StartsWith(RolePrefix, StringComparison.OrdinalIgnoreCase) => null,
            AclResourceType.User => CheckPrincipal(name),
            Resource.HostType when name is "" || name.Contains('*') =>
                "an ACL on a virtual host names exactly one, without '*'; add an ACL for each",
            _ when name.Contains('*') && (isPrefix || name != AclBinding.Wildcard) =>
                $"the '*' in {(isPrefix ? "the prefix " : "")}'{name}' is no wildcard; use the literal name '*' for "
                + "all names, or a prefixed ACL without '*'",
            Resource.DeclaredType when isPrefix || AmqpAclName.Parse(name)!.Value.Name != "" => null,
            AclResourceType.Topic when name.StartsWith(AclBinding.VirtualHostPrefix, StringComparison.Ordinal) =>
                "an ACL on a virtual host must be literal. It covers all names in that host",
            Resource.DeclaredType or AclResourceType.Topic
                when name.StartsWith(AmqpAclName.Prefix, StringComparison.Ordinal) =>
                "write amqp:queues/VHOST/NAME or amqp:exchanges/VHOST/NAME, with %2F for a slash in the virtual "
                + "host. Only a prefixed ACL may have an empty name",
            AclResourceType.Topic when name != AclBinding.Wildcard
                && TopicNames.Check(isPrefix && name is "." or ".." ? "..." : name) is not null =>
                $"no topic's name {(isPrefix ? "starts with" : "is")} '{name}'; use up to {TopicNames.MaxLength} ASCII "
                + "letters, digits, '.', '_' and '-', and one ACL for each name",
            Resource.SubjectType or Resource.ExchangeType when name is "" && !isPrefix =>
                "its name is empty; use '*' for all names",
            _ => null,
        };
    }

    /// <summary>
    /// Tools allow one list of operations on several types of resources, and an unused ALLOW opens nothing. So only a
    /// DENY is checked.
    /// </summary>
    private static string? CheckOperation(AclBinding acl)
    {
        Resource resource = new(acl.ResourceType, acl.ResourceName);
        AclOperation[]? used = acl.ResourceType switch
        {
            AclResourceType.DelegationToken or AclResourceType.User or Resource.HostType => null,
            AclResourceType.Cluster => [.. resource.Operations, AclOperation.Delete],
            AclResourceType.TransactionalId => [.. resource.Operations, AclOperation.TwoPhaseCommit],
            AclResourceType.Group => resource.Operations,
            _ => Resource.Topic("").Operations,
        };
        return acl is { Permission: AclPermission.Deny, Operation: not AclOperation.All }
            && used?.Contains(acl.Operation) == false
                ? $"no request needs {acl.Operation} on a {resource.TypeName}; deny All, or {string.Join(", ", used)}"
                : null;
    }
}
