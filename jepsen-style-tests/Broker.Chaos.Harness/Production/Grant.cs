using Broker.Model.Acls;

namespace Broker.Chaos.Harness.Production;

/// <summary>The operations that a user may perform on a resource.</summary>
/// <param name="Name">A name, <c>*</c>, or a prefix followed by <c>*</c>.</param>
internal sealed record Grant(AclResourceType Type, string Name, IReadOnlyList<AclOperation> Operations)
{
    public static Grant Cluster(params AclOperation[] operations) =>
        new(AclResourceType.Cluster, AclBinding.ClusterName, operations);

    public static Grant Topic(string name, params AclOperation[] operations) =>
        new(AclResourceType.Topic, name, operations);

    public static Grant Group(string name, params AclOperation[] operations) =>
        new(AclResourceType.Group, name, operations);

    public static Grant Transaction(string id, params AclOperation[] operations) =>
        new(AclResourceType.TransactionalId, id, operations);

    public static Grant Subject(string name, params AclOperation[] operations) => Topic($"subject:{name}", operations);

    public static Grant Exchange(string name, params AclOperation[] operations) =>
        Topic(AclBinding.ExchangePrefix + name, operations);

    public IEnumerable<AclBinding> For(string user)
    {
        bool isPrefix = Name is [.., not ':', '*'];
        return Operations.Select(each => new AclBinding($"User:{user}", each, Type, isPrefix ? Name[..^1] : Name)
        {
            PatternType = isPrefix ? AclPatternType.Prefixed : AclPatternType.Literal,
        });
    }
}
