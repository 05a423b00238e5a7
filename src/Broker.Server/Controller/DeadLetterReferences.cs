using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Controller;

/// <summary>Which share groups send their dead letters to which topics, according to the metadata.</summary>
internal static class DeadLetterReferences
{
    /// <summary>The group's configured or default dead-letter topic, which need not exist. Empty for none.</summary>
    public static string TopicOf(ClusterImage image, string group) =>
        new RuleResolver(image, group).DeadLetterTopicName;

    /// <summary>A group other than <paramref name="except"/> whose dead letters go to the topic, or null.</summary>
    public static string? FindUser(ClusterImage image, string topic, string except)
    {
        string[] namesake = DeadLetterTopics.IsDefaultName(topic)
            ? [topic[..^QueueConfigs.DeadLetterSuffix.Length]]
            : [];
        return image.Totals.GroupsWithOtherDeadLetterTopic.Concat(namesake)
            .FirstOrDefault(group => group != except && group != topic && TopicOf(image, group) == topic);
    }

    /// <summary>
    /// Refuses a new reference to a topic that was deleted after the sender's check. A restore may bring back a config
    /// without its topic, and notes that in its plan.
    /// </summary>
    public static Refusal? Check(ClusterImage image, GroupConfigsChanged change) =>
        change.Configs.GetValueOrDefault(ShareConfigTable.DeadLetterTopic) is [_, ..] name
        && name != TopicOf(image, change.Group) && image.FindTopic(name) is null
        && !(image.FindTopic(change.Group) is { } queue && image.TopicRestores.ContainsKey(queue.Id))
            ? new(RefusalReason.InvalidConfig, $"Dead-letter topic '{name}' does not exist; create it first.")
            : null;
}
