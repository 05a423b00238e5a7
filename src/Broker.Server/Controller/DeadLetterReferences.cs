using Broker.Metadata;

namespace Broker.Server.Controller;

/// <summary>Which share groups send their dead letters to which topics, according to the metadata.</summary>
internal static class DeadLetterReferences
{
    /// <summary>The group's configured or default dead-letter topic, which need not exist. Empty for none.</summary>
    public static string TopicOf(ClusterImage image, string group) =>
        image.ConfigsOfGroup(group).GetValueOrDefault(ShareConfigTable.DeadLetterTopic)
        ?? QueueConfigs.GroupDefaults(group, image).GetValueOrDefault(ShareConfigTable.DeadLetterTopic, "");

    /// <summary>A group other than <paramref name="except"/> whose dead letters go to the topic, or null.</summary>
    public static string? FindUser(ClusterImage image, string topic, string except)
    {
        // A queue has its default without any stored config.
        string[] namesake = DeadLetterTopics.IsDefaultName(topic)
            ? [topic[..^QueueConfigs.DeadLetterSuffix.Length]]
            : [];
        return image.GroupConfigs.Keys.Concat(namesake)
            .FirstOrDefault(group => group != except && group != topic && TopicOf(image, group) == topic);
    }

    /// <summary>Refuses a new reference to a topic whose deletion may already have checked for references.</summary>
    public static Refusal? Check(ClusterImage image, GroupConfigsChanged change)
    {
        if (change.Configs.GetValueOrDefault(ShareConfigTable.DeadLetterTopic) is not [_, ..] name
            || name == TopicOf(image, change.Group))
        {
            return null;
        }

        string? problem = image.FindTopic(name) is not { } topic ? "does not exist; create it first"
            : image.QueueDeletions.GetValueOrDefault(name)?.Topic == topic.Id ? "is being deleted; choose another"
            : null;
        return problem is null ? null : new(RefusalReason.InvalidConfig, $"Dead-letter topic '{name}' {problem}.");
    }
}
