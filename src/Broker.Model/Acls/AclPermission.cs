namespace Broker.Model.Acls;

/// <summary>Whether an ACL allows or denies. The values are those of the Kafka protocol.</summary>
public enum AclPermission
{
    /// <summary>In a filter, matches every value.</summary>
    Any = 1,

    /// <summary>Denies the operation, whatever other ACLs allow.</summary>
    Deny = 2,

    /// <summary>Allows the operation.</summary>
    Allow = 3,
}
