using Broker.Metadata;

namespace Broker.Server.Configuration;

/// <summary>A broker setting that is the default of a topic config, and has that config's type and range.</summary>
internal sealed class TopicDefaultSetting(string key, TopicConfigDefinition config)
    : SettingDefinition(key, config.Default, config.Allowed, $"The default of the topic config `{config.Name}`.")
{
    public static readonly IReadOnlyList<TopicDefaultSetting> All =
    [
        Of("log.message.timestamp.before.max.ms", TopicConfigTable.MessageTimestampBeforeMaxMs),
        Of("log.message.timestamp.after.max.ms", TopicConfigTable.MessageTimestampAfterMaxMs),
        Of("log.message.timestamp.type", TopicConfigTable.MessageTimestampType),
        Of("log.cleanup.policy", TopicConfigTable.CleanupPolicy),
        Of("log.cleaner.delete.retention.ms", TopicConfigTable.DeleteRetentionMs),
        Of("log.cleaner.min.cleanable.ratio", TopicConfigTable.MinCleanableDirtyRatio),
        Of("log.cleaner.min.compaction.lag.ms", TopicConfigTable.MinCompactionLagMs),
        Of("log.cleaner.max.compaction.lag.ms", TopicConfigTable.MaxCompactionLagMs),
        Of("log.flush.interval.messages", TopicConfigTable.FlushMessages),
        Of("log.flush.interval.ms", TopicConfigTable.FlushMs),
        Of("log.roll.jitter.ms", TopicConfigTable.SegmentJitterMs),
        Of("log.local.retention.ms", TopicConfigTable.LocalRetentionMs),
        Of("log.local.retention.bytes", TopicConfigTable.LocalRetentionBytes),
        Of("compression.type", TopicConfigTable.CompressionType),
        Of("compression.gzip.level", TopicConfigTable.GzipLevel),
        Of("compression.lz4.level", TopicConfigTable.Lz4Level),
        Of("compression.zstd.level", TopicConfigTable.ZstdLevel),
    ];

    /// <summary>Never in a file, because all brokers must agree on it.</summary>
    public static readonly TopicDefaultSetting Racks = Of(LeaderRacks.Config, LeaderRacks.Config);

    public TopicConfigDefinition Config { get; } = config;

    public override TopicConfigType Type => Config.Type;

    /// <summary>Applies those of the validated settings that are topic defaults.</summary>
    public static TopicOptions Bind(TopicOptions topics, IReadOnlyDictionary<string, string> given) =>
        All.Where(setting => given.ContainsKey(setting.Key))
            .Aggregate(topics, (bound, setting) => setting.Apply(bound, given[setting.Key]) ?? bound);

    /// <summary>The options with this default changed, or null if the value is invalid.</summary>
    public TopicOptions? Apply(TopicOptions topics, string text) => Read(text) is string value
        ? topics with { OtherDefaults = topics.OtherDefaults.SetItem(Config.Name, value) }
        : null;

    internal override object? Read(string text) =>
        Config.Normalize(text) is var value && Config.Allows(value) ? value : null;

    private static TopicDefaultSetting Of(string key, string config) => new(key, TopicConfigTable.Find(config)!);
}
