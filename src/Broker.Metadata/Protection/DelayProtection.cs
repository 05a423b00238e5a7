using Broker.Metadata.Exchanges;

namespace Broker.Metadata;

/// <summary>
/// Extends protections to the messages that wait in a delayed exchange: from the exchange's name, and from the queues
/// that it routes to. Binding a queue needs no consent of the exchange's owner, so a protection extends only to what
/// all its owners own too. Pure.
/// </summary>
internal static class DelayProtection
{
    /// <summary>The protections that cover a delayed exchange's queue, besides those of its topic's name.</summary>
    public static IEnumerable<ProtectionChanged> Covering(ClusterImage image, QueueImage delays) =>
        Routes.TargetsOf(image, delays.Declaration!.VirtualHost, delays.DeadLetterExchange!).Distinct()
            .Select(id => image.FindTopic(id)?.Name).OfType<string>().Prepend(NameOfExchange(delays))
            .SelectMany(name => Extending(image, name, delays.Name));

    /// <summary>Null unless a protection forbids that the waiting messages no longer reach a target.</summary>
    /// <param name="isLastTarget">Some of them then reach no target at all.</param>
    public static Refusal? RefuseCut(ClusterImage image, QueueImage delays, TopicImage target, bool isLastTarget)
    {
        if (image.Protections.IsEmpty || ProtectedNames.IsExempt(image, target.Name))
            return null;

        string exchange = TopologyNames.OfExchange(delays.Declaration!.VirtualHost, delays.DeadLetterExchange!);
        string consequence = $"the delayed messages in {exchange} must keep their route to '{target.Name}'";
        IEnumerable<ProtectionChanged> ofExchange = ProtectedNames.CoveringName(image, delays.Name)
            .Union(Extending(image, NameOfExchange(delays), delays.Name));
        return ProtectedNames.Refuse(Extending(image, target.Name, delays.Name), target.Name, consequence)
            ?? (isLastTarget && ofExchange.Any() && TopicOwners.OwnersOwn(image, delays.Name, target.Name)
                ? ProtectedNames.Refuse(ofExchange, delays.Name, consequence)
                : null);
    }

    private static string NameOfExchange(QueueImage delays) =>
        TopologyNames.PrefixOf(delays.Declaration!.VirtualHost) + delays.DeadLetterExchange;

    private static ProtectionChanged[] Extending(ClusterImage image, string from, string to) =>
        ProtectedNames.CoveringName(image, from).ToArray() is [_, ..] found && TopicOwners.OwnersOwn(image, from, to)
            ? found
            : [];
}
