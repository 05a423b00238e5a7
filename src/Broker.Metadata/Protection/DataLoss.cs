using System.Globalization;
using Broker.Metadata.Exchanges;

namespace Broker.Metadata;

/// <summary>
/// Decides whether a change of a topic or group config discards data, from the effective values before and after it.
/// </summary>
internal sealed class DataLoss(Func<string, string?> before, Func<string, string?> after)
{
    public const string OfTopic = "all its records are deleted";
    public const string OfQueue = "its jobs and its dead letters are deleted";
    public const string OfDeclaredQueue = "its messages are deleted";

    /// <summary>What the change of this config discards; null for nothing.</summary>
    public string? Of(string key) => before(key) == after(key) ? null : key switch
    {
        TopicConfigTable.RetentionMs when Shrinks(key) && HasPolicy("delete") =>
            $"records older than {Time(key)} are deleted",
        TopicConfigTable.RetentionBytes when Shrinks(key) && HasPolicy("delete") =>
            $"records beyond {Units.Bytes.Format(Limit(after(key)))} per partition are deleted",
        TopicConfigTable.CleanupPolicy when Gains(key, "compact") =>
            "compaction keeps only the latest record of each key",
        TopicConfigTable.CleanupPolicy when Gains(key, "delete") =>
            "retention deletes old records, even the latest of a key",
        TopicConfigTable.DeleteRetentionMs
            when Shrinks(key) && HasPolicy("compact") => $"tombstones are deleted after {Time(key)}",
        TopicConfigTable.MinCompactionLagMs or TopicConfigTable.MaxCompactionLagMs
            when Shrinks(key) && HasPolicy("compact") => "superseded records are compacted sooner",
        "remote.storage.enable" when before(key) == "true" => "the records in remote storage are deleted",
        QueueConfigs.IsQueue => after(key) == "true"
            ? "its records become jobs, which are deleted once they are finished"
            : "retention also deletes unfinished jobs",
        ShareConfigTable.RecordTtlMs when Limit(after(key), min: 1) < Limit(before(key), min: 1) =>
            $"jobs that have waited for {Time(key)} {Fate}",
        ShareConfigTable.DeduplicationWindowMs when Limit(after(key) ?? "0") > Limit(before(key) ?? "0") =>
            $"jobs that repeat a message id within {Time(key)} are dropped",
        QueueConfigs.MaxBacklogRecords when Shrinks(key) && DropsOldest => Overflow,
        QueueConfigs.Overflow when DropsOldest => Overflow,
        QueueConfigs.UnusedExpiryMs when Shrinks(key) =>
            $"the queue, its jobs and its dead letters are deleted after {Time(key)} without a consumer",
        ShareConfigTable.DeadLetterTopic when !HasDeadLetters => "failed and expired jobs are dropped",
        ShareConfigTable.DeadLetterCopy when after(key) == "false" => "dead letters no longer contain their jobs",
        ShareConfigTable.DeadLetterLoopAction when after(key) == "discard" => "jobs that keep failing are dropped",
        ShareConfigTable.DeliveryCountLimit when Shrinks(key) && !HasDeadLetters =>
            $"jobs are dropped after {after(key)} deliveries",
        ShareConfigTable.AutoOffsetReset when before(key) != "latest" && after(key) != "earliest" =>
            "the group skips existing records in partitions that it has not read yet",
        _ => null,
    };

    /// <summary>What a declared queue discards if its effective arguments change; null for nothing.</summary>
    public static string? OfArguments(QueueArguments before, QueueArguments after)
    {
        string fate = after.DeadLetterExchange is null ? "are dropped" : "become dead letters";
        return IsLower(after.MessageTtlMs, before.MessageTtlMs)
                ? $"messages that have waited for {Units.Milliseconds.Format(after.MessageTtlMs!.Value)} {fate}"
            : DropsMore(each => each.MaxLength) ? $"the oldest messages beyond {after.MaxLength} {fate}"
            : DropsMore(each => each.MaxLengthBytes)
                ? $"the oldest messages beyond {Units.Bytes.Format(after.MaxLengthBytes!.Value)} {fate}"
            : IsLower(after.ExpiresMs, before.ExpiresMs)
                ? $"it is deleted after {Units.Milliseconds.Format(after.ExpiresMs!.Value)} without a consumer"
            : before.DeadLetterExchange is not null && after.DeadLetterExchange is null
                ? "rejected and expired messages are dropped"
            : after.DeadLetterExchange is null && after.MaxDeliveries < before.MaxDeliveries
                ? $"messages are dropped after {after.MaxDeliveries} deliveries"
            : after.DeduplicationWindowMs > (before.DeduplicationWindowMs ?? 0)
                ? "messages that repeat a message id are dropped"
            : null;

        static bool IsLower(long? limit, long? old) => limit < (old ?? long.MaxValue);

        bool DropsMore(Func<QueueArguments, long?> limit) =>
            after.DropsHead && IsLower(limit(after), before.DropsHead ? limit(before) : null);
    }

    private bool HasDeadLetters => after(ShareConfigTable.DeadLetterTopic) is { Length: > 0 };

    private bool DropsOldest => after(QueueConfigs.Overflow) == QueueConfigs.DropOldest
        && Limit(after(QueueConfigs.MaxBacklogRecords)) < long.MaxValue;

    private string Fate => HasDeadLetters ? "become dead letters" : "are dropped";

    private string Overflow => $"the oldest jobs beyond {after(QueueConfigs.MaxBacklogRecords)} per partition {Fate}";

    /// <summary>A value below <paramref name="min"/> means no limit.</summary>
    public static long Limit(string? text, long min = 0) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out long value) && value >= min ? value : long.MaxValue;

    private bool Shrinks(string key) => Limit(after(key)) < Limit(before(key));

    private bool Gains(string key, string policy) =>
        after(key)?.Contains(policy) == true && before(key)?.Contains(policy) != true;

    // A broker's default applies to topics of either policy.
    private bool HasPolicy(string policy) => after(TopicConfigTable.CleanupPolicy)?.Contains(policy) ?? true;

    private string Time(string key) => Units.Milliseconds.Format(Limit(after(key)));
}
