namespace Broker.Model.Acls;

/// <summary>The kind of resource that an ACL protects. The values are those of the Kafka protocol.</summary>
public enum AclResourceType
{
    /// <summary>In a filter, matches every value.</summary>
    Any = 1,

    /// <summary>A topic.</summary>
    Topic = 2,

    /// <summary>A group.</summary>
    Group = 3,

    /// <summary>The cluster, whose name is always <c>kafka-cluster</c>.</summary>
    Cluster = 4,

    /// <summary>A transactional id.</summary>
    TransactionalId = 5,

    /// <summary>Stored for compatibility; has no effect.</summary>
    DelegationToken = 6,

    /// <summary>Used for role membership: see <see cref="AclBinding.RoleMember"/>.</summary>
    User = 7,
}
