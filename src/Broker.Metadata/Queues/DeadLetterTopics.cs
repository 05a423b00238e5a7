namespace Broker.Metadata;

/// <summary>Recognizes and names the dead-letter topics that the broker creates.</summary>
internal static class DeadLetterTopics
{
    private const int MaxReadableLength = 200;

    public static bool IsDefaultName(string topic) =>
        topic.EndsWith(QueueConfigs.DeadLetterSuffix, StringComparison.Ordinal);

    /// <summary>
    /// The broker writes this topic without ACLs. The hash of the id keeps a subscriber from choosing an id that leads
    /// to the topic of another subscription, queue or application.
    /// </summary>
    public static string OfSubscription(string group) => QueueConfigs.DeadLetterTopicOf(
        $"{group[..Math.Min(group.Length, MaxReadableLength)]}-{SubscriptionConfigs.HashOf(group)}");

    /// <summary>Whether it is the default of a subscription, which the broker creates and writes by itself.</summary>
    public static bool IsImplicit(string group, string topic) =>
        SubscriptionConfigs.IsDurable(group) && topic == OfSubscription(group);
}
