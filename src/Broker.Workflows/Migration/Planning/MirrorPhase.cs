using Broker.Metadata;
using Broker.Workflows.Setup;

namespace Broker.Workflows.Migration.Planning;

/// <summary>
/// How the target differs while MirrorMaker runs. One refused record ends a MirrorMaker task, so nothing may refuse or
/// change a record that the source has accepted, and a queue without workers must keep its jobs.
/// </summary>
internal static class MirrorPhase
{
    /// <summary>MirrorMaker compresses records again, and the source's limit may have been higher before.</summary>
    private const long MinMessageBytes = 32 << 20;

    /// <summary>For the batch around a record, and for compression that enlarges it.</summary>
    private const long BatchOverhead = 1_000_000;

    /// <summary>The last digits of the raised limit, which show that a topic is still in this phase.</summary>
    private const long Mark = 77_777;

    /// <summary>The value that switches each config off. All of them are also the defaults.</summary>
    private static readonly Dictionary<string, string> Suspended = new()
    {
        [TopicConfigTable.MessageTimestampType] = "CreateTime",
        [TopicConfigTable.MessageTimestampAfterMaxMs] = $"{long.MaxValue}",
        [TopicConfigTable.MessageTimestampBeforeMaxMs] = $"{long.MaxValue}",
        [TopicConfigTable.MessageTimestampDifferenceMaxMs] = $"{long.MaxValue}",
        ["broker.key.schema.validation"] = "none",
        ["broker.value.schema.validation"] = "none",
        ["confluent.key.schema.validation"] = "false",
        ["confluent.value.schema.validation"] = "false",
        [QueueConfigs.MaxBacklogBytes] = "-1",
        [QueueConfigs.MaxBacklogRecords] = "-1",
        [QueueConfigs.UnusedExpiryMs] = "-1",
        [ShareConfigTable.RecordTtlMs] = "0",

        // The source's dead letters are copied, so the target must not write its own.
        [ShareConfigTable.DeadLetterTopic] = "",
    };

    /// <summary>Null for a limit that would throttle or refuse MirrorMaker.</summary>
    public static Resource? Of(ResourceKind kind, Resource final, TopicContents contents)
    {
        if (kind == ResourceKinds.Quotas || kind == ResourceKinds.Teams)
            return null;
        Resource mirror = final.Copy();
        foreach ((string key, string off) in Suspended.Where(each => final[each.Key] is not null))
            mirror[key] = off;
        if (TargetSetup.HasRecords(kind))
            mirror[TopicConfigTable.MaxMessageBytes] = $"{MessageBytesOf(final, contents)}";
        if (!contents.HasKeylessRecords || !IsCompacted(final))
            return mirror;

        // Retention has no effect on a topic that is only compacted, so it must not have any on the copy.
        mirror[TopicConfigTable.CleanupPolicy] = "delete";
        if (!final[TopicConfigTable.CleanupPolicy]!.Contains("delete", StringComparison.Ordinal))
            (mirror[TopicConfigTable.RetentionMs], mirror[TopicConfigTable.RetentionBytes]) = ("-1", "-1");
        return mirror;
    }

    /// <summary>What the plan must have found, for a topic of the target to have these configs.</summary>
    public static TopicContents ContentsOf(Resource? copy) =>
        copy is not null && IsMarked(copy[TopicConfigTable.MaxMessageBytes])
            ? new(!IsCompacted(copy), copy.Number(TopicConfigTable.MaxMessageBytes)!.Value - BatchOverhead)
            : default;

    public static bool IsCompacted(Resource topic) =>
        topic[TopicConfigTable.CleanupPolicy]?.Contains("compact", StringComparison.Ordinal) == true;

    public static bool Includes(TopicState topic) =>
        IsMarked(topic.Configs.Own.GetValueOrDefault(TopicConfigTable.MaxMessageBytes));

    public static long MessageBytesOf(Resource topic, TopicContents contents)
    {
        long needed = Math.Max(
            2 * (topic.Number(TopicConfigTable.MaxMessageBytes) ?? 0), contents.MaxRecordBytes + BatchOverhead);
        return Math.Clamp(needed, MinMessageBytes, 2_147_400_000) / 100_000 * 100_000 + Mark;
    }

    public static bool IsMarked(string? limit) =>
        limit is { Length: > 7 } && limit.EndsWith($"{Mark}", StringComparison.Ordinal);
}
