using System.Collections.Immutable;
using System.Globalization;
using System.Xml;
using static Broker.Metadata.TopicConfigDefinition;

namespace Broker.Metadata;

/// <summary>The share group rows of <see cref="GroupConfigTable"/>.</summary>
internal static class ShareConfigTable
{
    public const string DeadLetterCopy = "errors.deadletterqueue.copy.record.enable";
    public const string DeadLetterLoopAction = "errors.deadletterqueue.loop.action";
    public const string DeadLetterTopic = "errors.deadletterqueue.topic.name";
    public const string AutoOffsetReset = "share.auto.offset.reset";
    public const string ConsumerTimeoutMs = "share.consumer.timeout.ms";
    public const string DeduplicationWindowMs = "share.deduplication.window.ms";
    public const string DeliveryCountLimit = "share.delivery.count.limit";
    public const string HeartbeatIntervalMs = "share.heartbeat.interval.ms";
    public const string IsolationLevel = "share.isolation.level";
    public const string MaxRecordLocks = "share.partition.max.record.locks";
    public const string Ordering = "share.ordering";
    public const string PriorityEnable = "share.priority.enable";
    public const string LockDurationMs = "share.record.lock.duration.ms";
    public const string RecordTtlMs = "share.record.ttl.ms";
    public const string RemoteIndexEnable = "share.remote.index.enable";
    public const string RenewEnable = "share.renew.acknowledge.enable";
    public const string MaxRetryBackoffMs = "share.retry.backoff.max.ms";
    public const string RetryBackoffMs = "share.retry.backoff.ms";
    public const string RetryOvertaking = "share.retry.overtaking.enable";
    public const string SessionTimeoutMs = "share.session.timeout.ms";
    public const string SingleActiveConsumer = "share.single.active.consumer.enable";

    /// <summary>The value of <see cref="MaxRecordLocks"/> with which only memory limits the locks.</summary>
    public const string LocksByMemory = "-1";

    /// <summary>The user who set the dead-letter topic. The broker stores it; clients cannot see or set it.</summary>
    public const string DeadLetterOwner = "errors.deadletterqueue.owner";

    internal const long MaxDeduplicationWindowMs = 7 * 86_400_000;

    /// <summary>As in RabbitMQ. JMS programs expect no limit, so other protocols have none unless one is set.</summary>
    public const int DefaultConsumerTimeoutMs = 1_800_000;

    private const string ByDuration = "by_duration:";

    public static readonly ImmutableArray<TopicConfigDefinition> All =
    [
        Flag(DeadLetterCopy, true, "Whether a dead letter contains the original record as well as its origin.")
            .Discards,
        Choice(
            DeadLetterLoopAction,
            ["hold", "discard"],
            "What happens to a record that was dead-lettered 16 times: it is kept, in its queue's NAME.dlq or as a "
            + "pending dead letter, or it is discarded.").Discards,
        Custom(
            DeadLetterTopic,
            TopicConfigType.String,
            "",
            "a topic name that does not start with '__', or empty",
            text => text == "" || (TopicNames.Check(text) is null && !text.StartsWith("__", StringComparison.Ordinal)),
            "The topic for records that are rejected, expire or reach the delivery limit. If empty, they are skipped.")
            .Discards,
        Whole("share.assignment.interval.ms", 0, 0, int.MaxValue, "No effect: assignments are computed at once.").Keeps,
        Custom(
            AutoOffsetReset,
            TopicConfigType.String,
            "latest",
            "latest, earliest, or by_duration: and an ISO 8601 duration in days or less, such as by_duration:PT1H",
            text => text is "latest" or "earliest" || ResetDurationOf(text) is not null,
            "Where the group starts in a partition for which it has no delivery state.").Discards,
        Whole(
            ConsumerTimeoutMs, 0, 0, int.MaxValue,
            "A consumer's time to settle its oldest job; 0: no limit. If unset, AMQP 0-9-1 has 30 minutes.").Keeps,
        Whole(
            DeduplicationWindowMs, 0, 0, MaxDeduplicationWindowMs,
            "A record is dropped if an earlier one within this time has its message id; 0: never.").Discards,
        Whole(DeliveryCountLimit, 5, 1, int.MaxValue, "The maximum number of deliveries of a record.").Discards,
        Whole(HeartbeatIntervalMs, 5_000, 1, int.MaxValue, "How often share group members heartbeat.").Keeps,
        Choice(
            IsolationLevel,
            ["read_uncommitted", "read_committed"],
            "Whether records of open and aborted transactions are delivered.").Keeps,
        Choice(
            Ordering,
            ["none", "group", "key", "partition"],
            "Which records go to one consumer at a time, in order: those with the same group id, key or partition.")
            .Keeps,
        Custom(
            MaxRecordLocks,
            TopicConfigType.Int,
            "2000",
            $"a positive whole number, or {LocksByMemory}",
            text => text == LocksByMemory || (int.TryParse(text, CultureInfo.InvariantCulture, out int n) && n > 0),
            $"The maximum number of locked records per partition; with {LocksByMemory}, only memory limits them.")
            .Keeps,
        Flag(PriorityEnable, false, "Whether records with a higher priority are delivered first.").Keeps,
        Whole(LockDurationMs, 30_000, 1, int.MaxValue, "How long a consumer has to acknowledge or renew a record.")
            .Keeps,
        Whole(RecordTtlMs, 0, 0, long.MaxValue / 4, "A record expires this long after it was due; 0: never.").Discards,
        Flag(RemoteIndexEnable, false, "Whether a backlog in remote storage is downloaded for priority and expiry.")
            .Keeps,
        Flag(RenewEnable, true, "Whether consumers may renew their locks.").Keeps,
        Whole(MaxRetryBackoffMs, 300_000, 0, int.MaxValue, "The retry backoff stops doubling at this value.").Keeps,
        Whole(RetryBackoffMs, 0, 0, int.MaxValue, "The delay before the first redelivery; it doubles with each one.")
            .Keeps,
        Flag(RetryOvertaking, false, "Whether later jobs pass an ungrouped one that backs off, for all consumers.")
            .Keeps,
        Whole(SessionTimeoutMs, 45_000, 1, int.MaxValue, "A member is removed after this long without a heartbeat.")
            .Keeps,
        Flag(SingleActiveConsumer, false, "Whether only one consumer receives, while the others stand by.").Keeps,
    ];

    /// <summary>The duration of a <c>by_duration:PnDTnHnMnS</c> value; null for any other text.</summary>
    public static TimeSpan? ResetDurationOf(string text)
    {
        if (!text.StartsWith(ByDuration, StringComparison.Ordinal))
            return null;

        // Years and months have no fixed length, and P1M is usually a mistake for PT1M.
        string duration = text[ByDuration.Length..].ToUpperInvariant();
        if (duration.Split('T')[0].AsSpan().ContainsAny("YM-"))
            return null;

        try
        {
            return XmlConvert.ToTimeSpan(duration);
        }
        catch (Exception error) when (error is FormatException or OverflowException)
        {
            return null;
        }
    }
}
