using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>Every config that a topic can have.</summary>
internal static class TopicConfigTable
{
    public const string CleanupPolicy = "cleanup.policy";
    public const string CompressionType = "compression.type";
    public const string DeleteRetentionMs = "delete.retention.ms";
    public const string Durability = "broker.durability";
    public const string FlushMessages = "flush.messages";
    public const string FlushMs = "flush.ms";
    public const string FollowerThrottledReplicas = "follower.replication.throttled.replicas";
    public const string GzipLevel = "compression.gzip.level";
    public const string LeaderThrottledReplicas = "leader.replication.throttled.replicas";
    public const string LocalRetentionBytes = TieringConfigs.LocalRetentionBytes;
    public const string LocalRetentionMs = TieringConfigs.LocalRetentionMs;
    public const string Lz4Level = "compression.lz4.level";
    public const string MaxCompactionLagMs = "max.compaction.lag.ms";
    public const string MaxMessageBytes = "max.message.bytes";
    public const string MessageTimestampAfterMaxMs = "message.timestamp.after.max.ms";
    public const string MessageTimestampBeforeMaxMs = "message.timestamp.before.max.ms";
    public const string MessageTimestampDifferenceMaxMs = "message.timestamp.difference.max.ms";
    public const string MessageTimestampType = "message.timestamp.type";
    public const string MinCleanableDirtyRatio = "min.cleanable.dirty.ratio";
    public const string MinCompactionLagMs = "min.compaction.lag.ms";
    public const string MinInSyncReplicas = "min.insync.replicas";
    public const string RetentionBytes = "retention.bytes";
    public const string RetentionMs = "retention.ms";
    public const string SegmentBytes = "segment.bytes";
    public const string SegmentJitterMs = "segment.jitter.ms";
    public const string SegmentMs = "segment.ms";
    public const string UncleanLeaderElection = "unclean.leader.election.enable";
    public const string ZstdLevel = "compression.zstd.level";

    /// <summary>A value of <see cref="Durability"/>.</summary>
    public const string Relaxed = "relaxed";

    private const long Week = 7L * 24 * 60 * 60 * 1000;
    private const long Day = 24L * 60 * 60 * 1000;

    private static readonly ImmutableArray<TopicConfigDefinition> Basic =
    [
        TopicConfigDefinition.Choice(
            Durability,
            ["flushed", Relaxed],
            "When acks=all is acknowledged: 'flushed', once a majority of the replicas has the write on disk; "
            + "'relaxed', once it is in their page caches, which survives process crashes but not a power failure of a "
            + "majority.").Keeps,
        TopicConfigDefinition.Choices(
            CleanupPolicy,
            ["delete", "compact"],
            "The retention policy: 'delete' discards old segments by age and size, 'compact' keeps each key's latest "
            + "record.").Discards,
        TopicConfigDefinition.Choice(
            CompressionType,
            ["producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"],
            "The codec of stored batches; 'producer' keeps the producer's codec.").Keeps,
        TopicConfigDefinition.Whole(
            DeleteRetentionMs,
            Day,
            0,
            long.MaxValue,
            "How long a compacted topic retains a tombstone after first compacting it.").Discards,
        TopicConfigDefinition.Whole(
            MaxMessageBytes, 1_048_588, 0, int.MaxValue, "The maximum size of a record batch, in bytes.").Keeps,
        TopicConfigDefinition.Choice(
            MessageTimestampType,
            ["CreateTime", "LogAppendTime"],
            "Whether record timestamps are set by the producer or the broker.").Keeps,
        TopicConfigDefinition.Ratio(
            MinCleanableDirtyRatio,
            "0.5",
            "The uncompacted fraction of a log at which it becomes eligible for compaction.").Keeps,
        TopicConfigDefinition.Whole(
            MinCompactionLagMs,
            0,
            0,
            long.MaxValue,
            "The minimum time that a record remains uncompacted.").Discards,
        TopicConfigDefinition.Whole(
            MinInSyncReplicas,
            1,
            1,
            int.MaxValue,
            "The minimum number of in-sync replicas (ISR) that must acknowledge an acks=all write; at least a "
            + "majority.").Keeps,
        TopicConfigDefinition.Whole(
            RetentionBytes, -1, long.MinValue, long.MaxValue,
            "The maximum bytes retained per partition; -1 for no limit.").Discards,
        TopicConfigDefinition.Whole(
            RetentionMs, Week, -1, long.MaxValue, "How long records are retained; -1 for no limit.").Discards,
        TopicConfigDefinition.Whole(
            SegmentBytes, 1L << 30, 14, int.MaxValue, "The size at which a new log segment is rolled.").Keeps,
        TopicConfigDefinition.Whole(
            SegmentMs, Week, 1, long.MaxValue, "The age at which a new log segment is rolled.").Keeps,
        TopicConfigDefinition.Flag(
            UncleanLeaderElection,
            false,
            "Accepted for compatibility and always false: a leader has every committed record.").Keeps,
    ];

    /// <summary>In ordinal order of their names.</summary>
    public static readonly ImmutableArray<TopicConfigDefinition> All =
    [
        .. Basic.Concat(ExtendedTopicConfigs.Definitions).Concat(IgnoredTopicConfigs.All)
            .Concat(QueueConfigs.Definitions).Concat(TieringConfigs.Definitions)
            .Concat(SchemaConfigs.Definitions).Append(LeaderRacks.Definition).Append(OrderedPartitions.Definition)
            .OrderBy(definition => definition.Name, StringComparer.Ordinal),
    ];

    private static readonly ImmutableSortedDictionary<string, TopicConfigDefinition> ByName =
        All.ToImmutableSortedDictionary(one => one.Name, one => one, StringComparer.Ordinal);

    public static TopicConfigDefinition? Find(string name) => ByName.GetValueOrDefault(name);

    /// <summary>Null and the values to store, or what is wrong with the first that is wrong.</summary>
    public static Refusal? Check(
        ImmutableArray<KeyValuePair<string, string?>> given, out ImmutableSortedDictionary<string, string> configs)
    {
        configs = ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);
        if (given.IsDefault)
        {
            return null;
        }

        foreach ((string name, string? value) in given)
        {
            if (CheckName(name, out TopicConfigDefinition definition) is { } unknown)
            {
                return unknown;
            }

            if (CheckValue(definition, value, out string stored) is { } wrong)
            {
                return wrong;
            }

            configs = configs.SetItem(name, stored);
        }

        return null;
    }

    /// <summary>Null and the definition, or that there is none.</summary>
    internal static Refusal? CheckName(string name, out TopicConfigDefinition definition)
    {
        definition = Find(name)!;
        if (definition is not null)
        {
            return null;
        }

        string suggestion = NearestName.Suggestion(name, ByName.Keys);
        return Refusal.OfConfig(name, $"There is no topic config '{name}'.{suggestion}");
    }

    /// <param name="stored">What is kept of a value that is allowed.</param>
    internal static Refusal? CheckValue(TopicConfigDefinition definition, string? value, out string stored)
    {
        stored = "";
        if (value is null || !definition.Allows(definition.Normalize(value)))
        {
            string found = value is null ? "nothing" : $"'{value}'";
            return Refusal.OfConfig(
                definition.Name, $"Topic config '{definition.Name}' is {found}; it must be {definition.Allowed}.");
        }

        stored = definition.Name == UncleanLeaderElection ? "false" : definition.Normalize(value);
        return null;
    }
}
