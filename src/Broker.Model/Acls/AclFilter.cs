namespace Broker.Model.Acls;

/// <summary>Selects ACLs. A property that is not set matches every value, so an empty filter selects all.</summary>
public sealed record AclFilter
{
    /// <summary>Compared literally: <c>User:*</c> selects only wildcard entries.</summary>
    public string? Principal { get; init; }

    /// <summary>Compared literally, without implied operations.</summary>
    public AclOperation Operation { get; init; } = AclOperation.Any;

    /// <summary>The kind of resource.</summary>
    public AclResourceType ResourceType { get; init; } = AclResourceType.Any;

    /// <summary>Compared literally, unless the pattern type is <see cref="AclPatternType.Match"/>.</summary>
    public string? ResourceName { get; init; }

    /// <summary>The kind of pattern.</summary>
    public AclPatternType PatternType { get; init; } = AclPatternType.Any;

    /// <summary>Compared literally.</summary>
    public string? Host { get; init; }

    /// <summary>Allow or deny.</summary>
    public AclPermission Permission { get; init; } = AclPermission.Any;

    /// <summary>The filter that selects exactly one ACL.</summary>
    public static AclFilter Of(AclBinding acl) => new()
    {
        Principal = acl.Principal,
        Operation = acl.Operation,
        ResourceType = acl.ResourceType,
        ResourceName = acl.ResourceName,
        PatternType = acl.PatternType,
        Host = acl.Host,
        Permission = acl.Permission,
    };

    /// <summary>Whether the filter selects the ACL.</summary>
    public bool Matches(AclBinding acl) =>
        (Principal is null || Principal == acl.Principal)
        && (Host is null || Host == acl.Host)
        && (Operation == AclOperation.Any || Operation == acl.Operation)
        && (Permission == AclPermission.Any || Permission == acl.Permission)
        && (ResourceType == AclResourceType.Any || ResourceType == acl.ResourceType)
        && (PatternType is AclPatternType.Any or AclPatternType.Match || PatternType == acl.PatternType)
        && (ResourceName is null
            || (PatternType == AclPatternType.Match ? acl.AppliesTo(ResourceName) : ResourceName == acl.ResourceName));
}
