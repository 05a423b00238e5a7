using Broker.Metadata.Exchanges;
using Broker.Model.Acls;

namespace Broker.Metadata;

/// <summary>
/// Extends protections to the messages that wait in a delayed exchange: from the exchange's name, and from the queues
/// that it routes to. Binding a queue needs no consent of the exchange's owner, so a protection extends only to what
/// its own owners could protect themselves. Pure.
/// </summary>
internal static class DelayProtection
{
    /// <summary>The protections that cover a delayed exchange's queue, besides those of its topic's name.</summary>
    public static IEnumerable<ProtectionChanged> Covering(ClusterImage image, QueueDeclaration delays) =>
        new Routes(image, delays.VirtualHost, delays.Settings.DeadLetterExchange!).OrderedTargets
            .Select(id => image.FindTopic(id)?.Name).OfType<string>().Prepend(NameOfExchange(delays))
            .SelectMany(name => Extending(image, name, delays.Topic));

    /// <summary>Null unless a protection forbids that the waiting messages no longer reach a target.</summary>
    /// <param name="isLastTarget">Some of them then reach no target at all.</param>
    public static Refusal? RefuseCut(ClusterImage image, QueueDeclaration delays, TopicImage target, bool isLastTarget)
    {
        if (image.Protections.IsEmpty || ProtectedNames.IsExempt(image, target.Name)
            || ProtectedNames.IsExpiring(image, target))
        {
            return null;
        }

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

    /// <summary>Whether every user whom an ACL lets protect one name may protect the other too.</summary>
    private static bool OwnersOwn(ClusterImage image, string name, string other) =>
        !OwnersOf(image, name).Except(OwnersOf(image, other)).Any();

    private static IEnumerable<string> OwnersOf(ClusterImage image, string topic)
    {
        ILookup<AclPermission, string> principals = image.Access.Acls
            .Where(acl => acl.Operation is AclOperation.All or AclOperation.Alter)
            .Where(acl => acl.ResourceType == AclResourceType.Topic && Matches(acl))
            .ToLookup(acl => acl.Permission, acl => acl.Principal);
        return principals[AclPermission.Allow].Except(principals[AclPermission.Deny]);

        bool Matches(AclBinding acl) => acl.ResourceName switch
        {
            var host when host.StartsWith(AclBinding.VirtualHostPrefix, StringComparison.Ordinal) =>
                image.Topology.Hosts.Where(each => topic.StartsWith(each.Value, StringComparison.Ordinal))
                    .MaxBy(each => each.Value.Length).Key == host[AclBinding.VirtualHostPrefix.Length..],
            var prefix when acl.PatternType == AclPatternType.Prefixed =>
                topic.StartsWith(prefix, StringComparison.Ordinal),
            var literal => literal == topic || literal == AclBinding.Wildcard,
        };
    }
}
