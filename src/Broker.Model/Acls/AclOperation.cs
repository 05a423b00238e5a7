namespace Broker.Model.Acls;

/// <summary>An operation that an ACL allows or denies. The values are those of the Kafka protocol.</summary>
public enum AclOperation
{
    /// <summary>In a filter, matches every value.</summary>
    Any = 1,

    /// <summary>Every operation.</summary>
    All = 2,

    /// <summary>Consume, join a group and commit offsets. Implies Describe.</summary>
    Read = 3,

    /// <summary>Produce, or use a transactional id. Implies Describe.</summary>
    Write = 4,

    /// <summary>Create topics.</summary>
    Create = 5,

    /// <summary>Delete topics, records, groups or offsets. Implies Describe.</summary>
    Delete = 6,

    /// <summary>Add partitions, or administer the cluster. Implies Describe.</summary>
    Alter = 7,

    /// <summary>See the resource and its state.</summary>
    Describe = 8,

    /// <summary>Send requests that Kafka reserves for brokers.</summary>
    ClusterAction = 9,

    /// <summary>Read configs and quotas.</summary>
    DescribeConfigs = 10,

    /// <summary>Change configs and quotas. Implies DescribeConfigs.</summary>
    AlterConfigs = 11,

    /// <summary>Get a producer id.</summary>
    IdempotentWrite = 12,

    /// <summary>Stored for compatibility; has no effect.</summary>
    CreateTokens = 13,

    /// <summary>Stored for compatibility; has no effect.</summary>
    DescribeTokens = 14,

    /// <summary>Stored for compatibility; has no effect.</summary>
    TwoPhaseCommit = 15,
}
