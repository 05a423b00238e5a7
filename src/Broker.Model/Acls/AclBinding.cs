namespace Broker.Model.Acls;

/// <summary>One access control entry. By default it allows the operation on the exact name from every host.</summary>
/// <param name="Principal"><c>User:NAME</c>, <c>Role:NAME</c>, or <c>User:*</c> for all users.</param>
/// <param name="Operation">The operation to allow or deny.</param>
/// <param name="ResourceType">The kind of resource.</param>
/// <param name="ResourceName">A name, a prefix, or <c>*</c> for all resources of the type.</param>
public sealed record AclBinding(
    string Principal, AclOperation Operation, AclResourceType ResourceType, string ResourceName)
{
    /// <summary>Matches every resource name or host.</summary>
    public const string Wildcard = "*";

    /// <summary>The name of the only resource of type <see cref="AclResourceType.Cluster"/>.</summary>
    public const string ClusterName = "kafka-cluster";

    /// <summary>
    /// A topic ACL whose name starts with this applies to the schema registry's subjects instead, as in
    /// <c>subject:orders-value</c> or <c>subject:*</c>. No topic can have such a name.
    /// </summary>
    public const string SubjectPrefix = "subject:";

    /// <summary>
    /// A topic ACL whose name starts with this applies to exchanges instead, as in <c>exchange:orders</c> or
    /// <c>exchange:*</c>. The name of an exchange outside the default virtual host starts with that host's prefix.
    /// </summary>
    public const string ExchangePrefix = "exchange:";

    /// <summary>
    /// A literal topic ACL whose name starts with this applies to the topics, groups, transactional ids and exchanges
    /// of exactly one virtual host, as in <c>vhost:shop</c>.
    /// </summary>
    public const string VirtualHostPrefix = "vhost:";

    /// <summary>Whether <see cref="ResourceName"/> is a name or a prefix.</summary>
    public AclPatternType PatternType { get; init; } = AclPatternType.Literal;

    /// <summary>The client's IP address, a range in CIDR notation, or <c>*</c>.</summary>
    public string Host { get; init; } = Wildcard;

    /// <summary>Whether the operation is allowed or denied.</summary>
    public AclPermission Permission { get; init; } = AclPermission.Allow;

    /// <summary>The entry that makes a user a member of a role, so that the role's ACLs apply to the user.</summary>
    /// <param name="role">The role's name, without <c>Role:</c>.</param>
    /// <param name="user">The user's name, without <c>User:</c>.</param>
    public static AclBinding RoleMember(string role, string user) =>
        new("User:" + user, AclOperation.All, AclResourceType.User, "Role:" + role);

    /// <summary>Whether the pattern matches a resource name.</summary>
    public bool AppliesTo(string name) => PatternType == AclPatternType.Prefixed
        ? name.StartsWith(ResourceName, StringComparison.Ordinal)
        : ResourceName == name || ResourceName == Wildcard;

    /// <inheritdoc/>
    public override string ToString() =>
        $"{Permission} {Principal} from {Host}: {Operation} on {ResourceType}:{PatternType}:{ResourceName}";
}
