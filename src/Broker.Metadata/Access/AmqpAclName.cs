using Broker.Model.Acls;

namespace Broker.Metadata;

/// <summary>
/// The subject of a topic ACL such as <c>amqp:queues/shop/jobs</c> or <c>amqp:exchanges/%2F/events</c>: a declared
/// queue or an exchange, by the name that it has in exactly one virtual host (docs/design/access-control.md). No topic
/// can have such a name. Both parts are percent-encoded.
/// </summary>
/// <param name="Name">In a prefixed ACL, the start of the names, which may be empty.</param>
internal readonly record struct AmqpAclName(bool IsQueue, string Host, string Name)
{
    public const string Prefix = "amqp:";

    private const string Queues = Prefix + "queues";
    private const string Exchanges = Prefix + "exchanges";

    /// <summary>Null for any other ACL.</summary>
    public static AmqpAclName? Of(AclBinding acl) =>
        acl.ResourceType == AclResourceType.Topic ? Parse(acl.ResourceName) : null;

    public static AmqpAclName? Parse(string text) => text.StartsWith(Prefix, StringComparison.Ordinal)
        && text.Split('/', 3) is [(Queues or Exchanges) and var kind, not "" and var host, var name]
            ? new(kind == Queues, Uri.UnescapeDataString(host), Uri.UnescapeDataString(name))
            : null;

    public override string ToString() =>
        $"{(IsQueue ? Queues : Exchanges)}/{Escape(Host).Replace("/", "%2F")}/{Escape(Name)}";

    /// <summary>A bare asterisk is refused, because it is usually meant as a wildcard.</summary>
    private static string Escape(string text) => text.Replace("%", "%25").Replace("*", "%2A");
}
