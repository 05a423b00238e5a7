using System.Collections.Immutable;
using System.Globalization;
using Broker.Metadata.Exchanges;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>The topic configs that make a topic a work queue for the share group of the same name.</summary>
internal static class QueueConfigs
{
    public const string IsQueue = "broker.queue";
    public const string MaxBacklogBytes = "broker.backlog.max.bytes";
    public const string MaxBacklogRecords = "broker.backlog.max.records";
    public const string Overflow = "broker.backlog.overflow";
    public const string UnusedExpiryMs = "broker.queue.unused.expiry.ms";

    /// <summary>The value of <see cref="Overflow"/> that dead-letters the oldest jobs of a queue.</summary>
    public const string DropOldest = "drop-oldest";

    public const string DeadLetterSuffix = ".dlq";

    internal static readonly ImmutableArray<TopicConfigDefinition> Definitions =
    [
        TopicConfigDefinition.Flag(
            IsQueue,
            false,
            "Whether the topic is a work queue: records stay until the share group of the same name has finished "
            + "them, and are deleted once all groups have read them.").Discards,
        TopicConfigDefinition.Whole(
            MaxBacklogBytes,
            -1,
            -1,
            long.MaxValue,
            "The size at which a partition refuses writes: that of a queue's unfinished records, or of another "
            + "topic's log; -1 for no limit.").Keeps,
        TopicConfigDefinition.Whole(
            MaxBacklogRecords,
            -1,
            -1,
            long.MaxValue / 4,
            "The maximum number of waiting jobs in each partition of a queue; -1 for no limit.").Discards,
        TopicConfigDefinition.Choice(
            Overflow,
            ["reject", DropOldest],
            $"What happens beyond {MaxBacklogRecords}: writes are refused, or the oldest jobs become dead letters.")
            .Discards,
        TopicConfigDefinition.Custom(
            UnusedExpiryMs,
            TopicConfigType.Long,
            "-1",
            $"a whole number of at least 1000 and at most {long.MaxValue / 4}, or -1",
            text => long.TryParse(text, CultureInfo.InvariantCulture, out long ms)
                && ms is -1 or (>= 1000 and <= long.MaxValue / 4),
            "A queue is deleted with its jobs once it has had no consumer for this long; -1 for never.").Discards,
    ];

    /// <summary>The configs with which a queue's topic is created.</summary>
    public static ImmutableDictionary<string, string> TopicDefaults { get; } = ImmutableDictionary<string, string>.Empty
        .Add(MaxBacklogBytes, $"{1L << 30}")
        .Add(TopicConfigTable.SegmentBytes, $"{64 << 20}");

    /// <summary>The configs with which a dead-letter topic is created. Its records never expire.</summary>
    public static ImmutableDictionary<string, string> DeadLetterDefaults { get; } = TopicDefaults
        .Add(TopicConfigTable.CleanupPolicy, "delete")
        .Add(TopicConfigTable.RetentionMs, "-1")
        .Add(TopicConfigTable.RetentionBytes, "-1");

    /// <summary>Stored for a new queue's group. They are not defaults, so that older queues are unchanged.</summary>
    public static ImmutableDictionary<string, string> NewGroupConfigs { get; } =
        ImmutableDictionary<string, string>.Empty
            .Add(ShareConfigTable.Ordering, "group")
            .Add(ShareConfigTable.PriorityEnable, "true");

    /// <summary>Replace those of Kafka's defaults with which a share group skips records or retries at once.</summary>
    public static ImmutableDictionary<string, string> SafeGroupDefaults { get; } =
        ImmutableDictionary<string, string>.Empty
            .Add(ShareConfigTable.AutoOffsetReset, "earliest")
            .Add(ShareConfigTable.RetryBackoffMs, "1000");

    /// <summary>For a topic that is not in an image yet.</summary>
    public static bool MakesQueue(IReadOnlyDictionary<string, string> configs) =>
        configs.GetValueOrDefault(IsQueue) == "true";

    /// <summary>The default dead-letter topic of a group, whose id need not be a valid topic name.</summary>
    public static string DeadLetterTopicOf(string group)
    {
        string name = string.Concat(group.Take(TopicNames.MaxLength - DeadLetterSuffix.Length)
            .Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' ? c : '-'));
        return (name.StartsWith("__", StringComparison.Ordinal) ? name.TrimStart('_') : name) + DeadLetterSuffix;
    }

    internal static Refusal? Validate(
        ClusterImage image, string topic, ImmutableSortedDictionary<string, string> configs)
    {
        if (DelayQueues.RefuseConfigs(image, topic, image.FindTopic(topic)?.Configs ?? configs, configs) is { } delay)
            return delay;
        var settings = TopicSettings.From(configs);
        QueueRules rules = QueueRules.Of(configs.GetValueOrDefault);
        if (!settings.IsQueue && rules is not { MaxLength: null, ExpiresMs: null })
            return new(RefusalReason.InvalidConfig, $"Only a queue can have {MaxBacklogRecords} or {UnusedExpiryMs}.");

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
        return error is null ? null : new Refusal(RefusalReason.InvalidConfig, error);
    }
}
