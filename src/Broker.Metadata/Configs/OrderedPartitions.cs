using System.Collections.Immutable;
using System.Globalization;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>
/// Keeps ordered groups in place when a topic gets more partitions. A group's partition is the hash of its id modulo
/// the topic config <see cref="Config"/>, which stays at the earlier partition count until an operator raises it.
/// </summary>
internal static class OrderedPartitions
{
    public const string Config = "broker.ordered.partitions";

    internal static readonly TopicConfigDefinition Definition = TopicConfigDefinition.Custom(
        Config,
        TopicConfigType.Int,
        "-1",
        "a positive whole number, or -1",
        text => int.TryParse(text, CultureInfo.InvariantCulture, out int count) && count is -1 or > 0,
        "The number of partitions over which ordered groups are spread; -1 for all. Adding partitions sets it.").Keeps;

    /// <summary>The number of partitions over which the topic's ordered groups are spread.</summary>
    public static int Of(TopicImage topic) => Of(topic, topic.Settings.OrderedPartitions);

    /// <param name="configured">A value of <see cref="Config"/>.</param>
    public static int Of(TopicImage topic, int configured) =>
        configured > 0 ? Math.Min(configured, topic.Partitions.Count) : topic.Partitions.Count;

    /// <summary>Other topics than queues may be compacted or joined by key, so they keep Kafka's rule.</summary>
    public static OrderedKeys KeysOf(QueueImage? queue) => queue is null ? OrderedKeys.None
        : queue.Ordering is ShareOrdering.Key or ShareOrdering.Partition ? OrderedKeys.All
        : OrderedKeys.WithGroupId;

    /// <summary>Extends a plan that adds partitions, so that the same change keeps the groups in place.</summary>
    /// <param name="hasOrderedReaders">Whether an ordered share group other than a queue's own reads the topic.</param>
    public static Plan Keep(ClusterImage image, Plan plan, bool hasOrderedReaders)
    {
        if (plan.Records is not [PartitionsAdded added, ..]
            || image.FindTopic(added.Topic) is not { } topic || topic.Settings.OrderedPartitions == Of(topic))
        {
            return plan;
        }

        if (!hasOrderedReaders && image.FindQueue(topic)?.Ordering is null or ShareOrdering.None)
            return plan;
        string count = Of(topic).ToString(CultureInfo.InvariantCulture);
        return Plan.Of([new TopicConfigsChanged(topic.Id, topic.Configs.SetItem(Config, count)), .. plan.Records]);
    }

    /// <param name="partitions">The topic's partition count.</param>
    internal static Refusal? Validate(int partitions, ImmutableSortedDictionary<string, string> configs)
    {
        if (!configs.TryGetValue(Config, out string? text))
            return null;
        return int.Parse(text, CultureInfo.InvariantCulture) > partitions
            ? Refusal.OfConfig(Config, $"{Config} cannot exceed the topic's {CountText.Of(partitions, "partition")}.")
            : null;
    }
}
