using Broker.Metadata.Exchanges;
using Broker.Model.Acls;

namespace Broker.Metadata;

/// <summary>
/// Extends protections to the messages that wait in a delayed exchange: from the exchange's name, and from the queues
/// that it routes to. Binding a queue needs no consent of the exchange's owner, so a protection extends only to what
/// all its owners own too. Pure.
/// </summary>
internal static class DelayProtection
{
    private const string Everyone = "User:*";

    /// <summary>The protections that cover a delayed exchange's queue, besides those of its topic's name.</summary>
    public static IEnumerable<ProtectionChanged> Covering(ClusterImage image, QueueDeclaration delays) =>
        Routes.TargetsOf(image, delays.VirtualHost, delays.Settings.DeadLetterExchange!).Distinct()
            .Select(id => image.FindTopic(id)?.Name).OfType<string>().Prepend(NameOfExchange(delays))
            .SelectMany(name => Extending(image, name, delays.Topic));

    /// <summary>Null unless a protection forbids that the waiting messages no longer reach a target.</summary>
    /// <param name="isLastTarget">Some of them then reach no target at all.</param>
    public static Refusal? RefuseCut(ClusterImage image, QueueDeclaration delays, TopicImage target, bool isLastTarget)
    {
        if (image.Protections.IsEmpty || ProtectedNames.IsExempt(image, target.Name))
            return null;

        string exchange = TopologyNames.OfExchange(delays.VirtualHost, delays.Settings.DeadLetterExchange!);
        string consequence = $"the delayed messages in {exchange} must keep their route to '{target.Name}'";
        IEnumerable<ProtectionChanged> ofExchange = ProtectedNames.CoveringName(image, delays.Topic)
            .Union(Extending(image, NameOfExchange(delays), delays.Topic));
        return ProtectedNames.Refuse(Extending(image, target.Name, delays.Topic), target.Name, consequence)
            ?? (isLastTarget && ofExchange.Any() && OwnersOwn(image, delays.Topic, target.Name)
                ? ProtectedNames.Refuse(ofExchange, delays.Topic, consequence)
                : null);
    }

    private static string NameOfExchange(QueueDeclaration delays) =>
        TopologyNames.PrefixOf(delays.VirtualHost) + delays.Settings.DeadLetterExchange;

    private static ProtectionChanged[] Extending(ClusterImage image, string from, string to) =>
        ProtectedNames.CoveringName(image, from).ToArray() is [_, ..] found && OwnersOwn(image, from, to) ? found : [];

    /// <summary>A name without owners belongs to the administrators, and they have not consented for a team.</summary>
    private static bool OwnersOwn(ClusterImage image, string name, string other)
    {
        (string[] owners, string[] others) = (OwnersOf(image, name), WithMembers(image, OwnersOf(image, other)));
        return others.Contains(Everyone) || (owners is [] ? others is [] : !owners.Except(others).Any());
    }

    private static string[] WithMembers(ClusterImage image, string[] owners) =>
    [
        .. owners,
        .. from acl in image.Access.Acls
           where acl is { ResourceType: AclResourceType.User, Permission: AclPermission.Allow }
           where owners.Contains(acl.ResourceName)
           select acl.Principal,
    ];

    /// <summary>A team that is denied only Alter, so that it cannot lift a protection, still owns its topics.</summary>
    private static string[] OwnersOf(ClusterImage image, string topic)
    {
        QueueDeclaration? declared = image.FindTopic(topic) is { } found ? image.Topology.FindQueue(found.Id) : null;
        ILookup<AclPermission, AclBinding> acls = image.Access.Acls
            .Where(acl => acl.Operation is AclOperation.All or AclOperation.Alter or AclOperation.Delete)
            .Where(acl => acl.ResourceType == AclResourceType.Topic && Matches(acl))
            .ToLookup(acl => acl.Permission);
        return
        [
            .. acls[AclPermission.Allow].Select(acl => acl.Principal).Except(
                from acl in acls[AclPermission.Deny] where acl.Operation == AclOperation.All select acl.Principal),
        ];

        bool Matches(AclBinding acl) => acl.ResourceName switch
        {
            _ when AmqpAclName.Of(acl) is { } named => named.IsQueue && declared?.VirtualHost == named.Host
                && DelayQueues.TopicStemOf(declared) is var name
                && (acl.PatternType == AclPatternType.Prefixed
                    ? name.StartsWith(named.Name, StringComparison.Ordinal)
                    : name == named.Name),
            var host when host.StartsWith(AclBinding.VirtualHostPrefix, StringComparison.Ordinal) =>
                image.Topology.Hosts.Where(each => topic.StartsWith(each.Value, StringComparison.Ordinal))
                    .MaxBy(each => each.Value.Length).Key == host[AclBinding.VirtualHostPrefix.Length..],
            var prefix when acl.PatternType == AclPatternType.Prefixed =>
                topic.StartsWith(prefix, StringComparison.Ordinal),
            var literal => literal == topic || literal == AclBinding.Wildcard,
        };
    }
}
