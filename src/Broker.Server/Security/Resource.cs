using Broker.Model.Acls;
using Broker.Protocol;
using static Broker.Model.Acls.AclOperation;

namespace Broker.Server.Security;

/// <summary>A resource that ACLs protect.</summary>
internal readonly record struct Resource(AclResourceType Type, string Name)
{
    /// <summary>Never stored or sent: see <see cref="AclBinding.SubjectPrefix"/>.</summary>
    public const AclResourceType SubjectType = (AclResourceType)(-1);

    /// <summary>Likewise: see <see cref="AclBinding.ExchangePrefix"/>.</summary>
    public const AclResourceType ExchangeType = (AclResourceType)(-2);

    /// <summary>Likewise, and only in ACLs: see <see cref="AclBinding.VirtualHostPrefix"/>.</summary>
    public const AclResourceType HostType = (AclResourceType)(-3);

    /// <summary>Likewise: see <see cref="Metadata.AmqpAclName"/>.</summary>
    public const AclResourceType DeclaredType = (AclResourceType)(-4);

    public static Resource Cluster => new(AclResourceType.Cluster, AclBinding.ClusterName);

    /// <summary>
    /// The virtual host and name of the exchange or declared queue that it stands for. Without them, the authorizer
    /// looks for a declared queue that has the topic or group.
    /// </summary>
    public (string? Host, string Name) Declared { get; init; }

    public string TypeName => Type switch
    {
        SubjectType => "Subject",
        ExchangeType => "Exchange",
        HostType => "VirtualHost",
        DeclaredType => nameof(AclResourceType.Topic),
        _ => $"{Type}",
    };

    public ErrorCode DenialCode => Type switch
    {
        AclResourceType.Topic or ExchangeType => ErrorCode.TopicAuthorizationFailed,
        AclResourceType.Group => ErrorCode.GroupAuthorizationFailed,
        AclResourceType.TransactionalId => ErrorCode.TransactionalIdAuthorizationFailed,
        _ => ErrorCode.ClusterAuthorizationFailed,
    };

    /// <summary>The operations that apply to this type of resource.</summary>
    public AclOperation[] Operations => Type switch
    {
        AclResourceType.Topic => [Read, Write, Create, Delete, Alter, Describe, DescribeConfigs, AlterConfigs],
        AclResourceType.Group => [Read, Delete, Describe, DescribeConfigs, AlterConfigs],
        AclResourceType.TransactionalId => [Write, Describe],
        _ => [Create, Alter, Describe, ClusterAction, DescribeConfigs, AlterConfigs, IdempotentWrite],
    };

    public static Resource Topic(string name) => new(AclResourceType.Topic, name);

    public static Resource Group(string id) => new(AclResourceType.Group, id);

    public static Resource TransactionalId(string id) => new(AclResourceType.TransactionalId, id);

    public static Resource Subject(string name) => new(SubjectType, name);

    /// <param name="name">Starts with the prefix of its virtual host.</param>
    public static Resource Exchange(string name) => new(ExchangeType, name);

    public override string ToString() => $"{TypeName}:{Name}";
}
