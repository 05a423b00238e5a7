using Broker.Model;

namespace Broker.Metadata;

/// <summary>Which share groups send their dead letters to which topics, according to the metadata.</summary>
internal static class DeadLetterReferences
{
    /// <summary>The groups whose configs name this dead-letter topic.</summary>
    public static IEnumerable<string> GroupsNaming(ClusterImage image, string topic) =>
        image.Totals.GroupsByDeadLetterTopic.GetValueOrDefault(topic) ?? [];

    /// <summary>A group other than <paramref name="except"/> whose dead letters go to the topic, or null.</summary>
    public static string? FindUser(ClusterImage image, string topic, string except) =>
        image.Totals.GroupsWithOtherDeadLetterTopic.Append(QueueImage.SenderByName(topic)).OfType<string>()
            .FirstOrDefault(each => each != except && each != topic && image.GroupOf(each).DeadLetterTopic == topic);

    /// <summary>
    /// Refuses a new reference to a topic that was deleted after the sender's check. A restore may bring back a config
    /// without its topic, and notes that in its plan.
    /// </summary>
    public static Refusal? Check(ClusterImage image, GroupConfigsChanged change) =>
        change.Configs.GetValueOrDefault(ShareConfigTable.DeadLetterTopic) is [_, ..] name
        && name != image.GroupOf(change.Group).DeadLetterTopic && image.FindTopic(name) is null
        && !(image.FindTopic(change.Group) is { } queue && image.TopicRestores.ContainsKey(queue.Id))
            ? new(RefusalReason.InvalidConfig, $"Dead-letter topic '{name}' does not exist; create it first.")
            : null;
}
