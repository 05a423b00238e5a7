using System.Globalization;
using Broker.Metadata.Exchanges;
using Broker.Model;
using static Broker.Metadata.ShareConfigTable;
using static Broker.Metadata.TopicConfigTable;

namespace Broker.Metadata;

/// <summary>Compares resolved rules, and describes what the later ones discard and the earlier ones did not.</summary>
internal static class DataLoss
{
    public const string OfTopic = "all its records are deleted";

    private const string Dropped = "are dropped";

    /// <summary>The configs whose default is a limit, but which count as unlimited if their value is unknown.</summary>
    private static readonly string[] Limits = [RetentionMs, DeleteRetentionMs, MinCompactionLagMs, DeliveryCountLimit];

    public static Loss OfDeletion(QueueImage? queue) => new(queue?.Kind switch
    {
        QueueKind.Native or QueueKind.Temporary => "its jobs and its dead letters are deleted",
        QueueKind.Declared or QueueKind.Transient or QueueKind.DirectReply => "its messages are deleted",
        QueueKind.Delay => "its delayed messages are deleted",
        QueueKind.DeadLetters or QueueKind.Subscription or QueueKind.ShareGroup or null => OfTopic,
    })
    {
        Resource = queue?.Declaration,
        IsDeletion = true,
    };

    public static Loss OfBinding(BindingDeclaration binding) => new(
        $"{binding.Kind.ToString().ToLowerInvariant()} '{binding.Destination}' no longer gets the messages that only "
        + "this binding matches");

    public static IEnumerable<Loss> Between(TopicSettings before, TopicSettings after)
    {
        if (after.Deletes && IsLower(after.RetentionMs, before.RetentionMs))
            yield return new($"records older than {Time(after.RetentionMs)} are deleted", RetentionMs);
        if (after.Deletes && IsLower(after.RetentionBytes, before.RetentionBytes))
            yield return new($"records beyond {Size(after.RetentionBytes)} per partition are deleted", RetentionBytes);
        if (after.Compacts && !before.Compacts)
            yield return new("compaction keeps only the latest record of each key", CleanupPolicy);
        else if (after.Deletes && !before.Deletes)
            yield return new("retention deletes old records, even the latest of a key", CleanupPolicy);
        if (after.Compacts && IsLower(after.DeleteRetentionMs, before.DeleteRetentionMs))
            yield return new($"tombstones are deleted after {Time(after.DeleteRetentionMs)}", DeleteRetentionMs);
        if (after.Compacts && IsLower(after.MinCompactionLagMs, before.MinCompactionLagMs))
            yield return new("superseded records are compacted sooner", MinCompactionLagMs);
        if (after.Compacts && IsLower(after.MaxCompactionLagMs, before.MaxCompactionLagMs))
            yield return new("superseded records are compacted sooner", MaxCompactionLagMs);
        if (before.IsTiered && !after.IsTiered)
            yield return new("the records in remote storage are deleted", TieringConfigs.Enable);
    }

    public static Loss OfConversion(bool toQueue) => new(
        toQueue ? "its records become jobs, which are deleted once they are finished"
            : "retention also deletes unfinished jobs",
        QueueConfigs.IsQueue);

    /// <param name="hasRoute">False if the dead-letter exchange leads to no queue, and its letters are dropped.</param>
    public static IEnumerable<Loss> Between(QueueRules before, QueueRules after, bool hasRoute = true)
    {
        bool keeps = after.KeepsFailedRecords && hasRoute;
        (string items, string fate) = (after.IsDeclared ? "messages" : "jobs", keeps ? "become dead letters" : Dropped);
        if (IsLower(after.TtlMs, before.TtlMs))
            yield return new($"{items} that have waited for {Time(after.TtlMs)} {fate}", RecordTtlMs);
        foreach (Loss overflow in OverflowBetween(before, after, fate))
            yield return overflow;
        if (IsLower(after.ExpiresMs, before.ExpiresMs))
        {
            string deleted = after.IsDeclared ? "it is" : "the queue, its jobs and its dead letters are";
            yield return new(
                $"{deleted} deleted after {Time(after.ExpiresMs)} without a consumer", QueueConfigs.UnusedExpiryMs);
        }

        string failed = after.IsDeclared ? "rejected and expired messages" : "failed and expired jobs";
        if (before.HasDeadLetters && !after.HasDeadLetters)
            yield return new($"{failed} {Dropped}", DeadLetterTopic);
        if (!keeps && after.DeliveryCountLimit < before.DeliveryCountLimit)
            yield return new($"{items} {Dropped} after {after.DeliveryCountLimit} deliveries", DeliveryCountLimit);
        if (after.DeduplicationWindowMs > before.DeduplicationWindowMs)
        {
            string window = after.IsDeclared ? "" : $" within {Time(after.DeduplicationWindowMs)}";
            yield return new($"{items} that repeat a message id{window} {Dropped}", DeduplicationWindowMs);
        }

        if (before.CopiesDeadLetters && !after.CopiesDeadLetters)
            yield return new("dead letters no longer contain their jobs", DeadLetterCopy);
        if (!before.DiscardsLoopingLetters && after.DiscardsLoopingLetters)
            yield return new($"jobs that keep failing {Dropped}", DeadLetterLoopAction);
        if (before.OffsetReset != ShareOffsetReset.Latest && after.OffsetReset != ShareOffsetReset.Earliest
            && (before.OffsetReset, before.OffsetResetDuration) != (after.OffsetReset, after.OffsetResetDuration))
        {
            yield return new(
                "the group skips existing records in partitions that it has not read yet", AutoOffsetReset);
        }
    }

    /// <summary>
    /// What one config discards where no image is at hand: in Apache Kafka, or as a default. Null for nothing.
    /// </summary>
    /// <param name="before">The effective value of each config; null if it is unknown.</param>
    public static string? OfConfig(string key, Func<string, string?> before, Func<string, string?> after) =>
        (TopicConfigTable.Find(key) ?? GroupConfigTable.Find(key)) is { CanDiscard: true } && before(key) != after(key)
            ? Between(SettingsOf(key, before), SettingsOf(key, after))
                .Concat(Between(RulesOf(key, before), RulesOf(key, after)))
                .Concat((before(key) == "true") != (after(key) == "true") ? [OfConversion(after(key) == "true")] : [])
                .FirstOrDefault(loss => loss.Config == key)?.Description
            : null;

    /// <summary>A negative value means no limit.</summary>
    public static long Limit(string? text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out long value) && value >= 0 ? value : long.MaxValue;

    private static IEnumerable<Loss> OverflowBetween(QueueRules before, QueueRules after, string fate)
    {
        if (IsLower(after.DropsBeyondLength, before.DropsBeyondLength))
        {
            string text = after.IsDeclared
                ? $"the oldest messages beyond {after.MaxLength} {fate}"
                : $"the oldest jobs beyond {after.MaxLength} per partition {fate}";
            if (IsLower(after.MaxLength, before.MaxLength))
                yield return new(text, QueueConfigs.MaxBacklogRecords);
            if (before.LengthOverflow != after.LengthOverflow)
                yield return new(text, QueueConfigs.Overflow);
        }

        if (IsLower(after.DropsBeyondBytes, before.DropsBeyondBytes))
            yield return new($"the oldest messages beyond {Size(after.MaxBytes)} {fate}", QueueConfigs.Overflow);
    }

    private static QueueRules RulesOf(string changed, Func<string, string?> configs) =>
        QueueRules.Of(key => ValueOf(key, changed, configs));

    private static TopicSettings SettingsOf(string changed, Func<string, string?> configs) => TopicSettings.From(
        TopicConfigTable.All.Where(each => each.CanDiscard)
            .Select(each => (each.Name, each.Type, Value: ValueOf(each.Name, changed, configs)))
            .Where(at => at.Type == TopicConfigType.Long ? long.TryParse(at.Value, out _) : at.Value is not null)
            .ToDictionary(each => each.Name, each => each.Value!));

    // A broker's default applies to topics of either policy.
    private static string? ValueOf(string key, string changed, Func<string, string?> configs) => configs(key)
        ?? (key == CleanupPolicy ? (key == changed ? "" : "delete,compact")
            : Limits.Contains(key) ? $"{long.MaxValue}"
            : null);

    /// <summary>Null and negative values are no limit.</summary>
    private static bool IsLower(long? limit, long? old) => limit >= 0 && limit < (old >= 0 ? old : long.MaxValue);

    private static string Time(long? milliseconds) => Units.Milliseconds.Format(milliseconds!.Value);

    private static string Size(long? bytes) => Units.Bytes.Format(bytes!.Value);
}
