using Broker.Model.Acls;
using Broker.Protocol;
using static Broker.Model.Acls.AclOperation;

namespace Broker.Server.Security;

/// <summary>A resource that ACLs protect.</summary>
internal readonly record struct Resource(AclResourceType Type, string Name)
{
    /// <summary>Never stored or sent: see <see cref="AclBinding.SubjectPrefix"/>.</summary>
    public const AclResourceType SubjectType = (AclResourceType)(-1);

    public static Resource Cluster => new(AclResourceType.Cluster, AclBinding.ClusterName);

    public ErrorCode DenialCode => Type switch
    {
        AclResourceType.Topic => ErrorCode.TopicAuthorizationFailed,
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

    public override string ToString() => Type == SubjectType ? $"Subject:{Name}" : $"{Type}:{Name}";
}
