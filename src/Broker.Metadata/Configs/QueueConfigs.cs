using System.Collections.Immutable;

namespace Broker.Metadata;

/// <summary>The topic configs that make a topic a work queue for the share group of the same name.</summary>
public static class QueueConfigs
{
    public const string IsQueue = "broker.queue";
    public const string MaxBacklogBytes = "broker.backlog.max.bytes";

    private const string DeadLetterSuffix = ".dlq";

    internal static readonly ImmutableArray<TopicConfigDefinition> Definitions =
    [
        TopicConfigDefinition.Flag(
            IsQueue,
            false,
            "Whether the topic is a work queue: records stay until the share group of the same name has finished "
            + "them, and are deleted once all groups have read them."),
        TopicConfigDefinition.Whole(
            MaxBacklogBytes,
            -1,
            -1,
            long.MaxValue,
            "The size at which a partition refuses writes, measured from a queue's first unfinished record or another "
            + "topic's log start; -1 for no limit."),
    ];

    /// <summary>The group configs whose defaults differ for a queue. Empty for any other group.</summary>
    public static ImmutableDictionary<string, string> GroupDefaults(string group, ClusterImage image) =>
        image.FindTopic(group) is not { Settings.IsQueue: true }
            ? ImmutableDictionary<string, string>.Empty
            : ImmutableDictionary<string, string>.Empty
                .Add(ShareConfigTable.AutoOffsetReset, "earliest")
                .Add(ShareConfigTable.IsolationLevel, "read_committed")
                .Add(ShareConfigTable.RetryBackoffMs, "1000")
                .Add(ShareConfigTable.DeadLetterTopic, group + DeadLetterSuffix);

    internal static Refusal? Validate(
        ClusterImage image, string topic, ImmutableSortedDictionary<string, string> configs)
    {
        var settings = TopicSettings.From(configs);
        if (settings is { IsQueue: false, MaxBacklogBytes: < 0 })
            return null;

        int longest = TopicNames.MaxLength - DeadLetterSuffix.Length;
        string? error = topic.StartsWith("__", StringComparison.Ordinal)
                ? "A topic whose name starts with '__' cannot be a queue or have a backlog limit."
            : !settings.IsQueue ? null
            : topic.Length > longest ? $"A queue's name has at most {longest} characters."
            : configs.GetValueOrDefault(TopicConfigTable.CleanupPolicy, "delete") != "delete"
                ? $"A queue needs {TopicConfigTable.CleanupPolicy}=delete: compaction would remove unfinished jobs."
            : null;
        return error is not null
            ? new Refusal(RefusalReason.InvalidConfig, error)
            : FeatureLevelPlanner.Require(image, FeatureLevel.Queues, settings.IsQueue ? "A queue" : "A backlog limit");
    }
}
