using System.Globalization;
using Broker.Metadata;

namespace Broker.Server.Configuration;

/// <summary>A broker setting that is the default of a topic config, and has that config's type and range.</summary>
internal sealed class TopicDefaultSetting(string key, TopicConfigDefinition config)
    : SettingDefinition(key, config.Default, config.Allowed, $"The default of the topic config `{config.Name}`.")
{
    public static readonly SettingTable Table = new();

    public static readonly IReadOnlyList<TopicDefaultSetting> All =
    [
        MustAgree("log.message.timestamp.before.max.ms", TopicConfigTable.MessageTimestampBeforeMaxMs),
        MustAgree("log.message.timestamp.after.max.ms", TopicConfigTable.MessageTimestampAfterMaxMs),
        MustAgree("log.message.timestamp.type", TopicConfigTable.MessageTimestampType),
        CanDiscard("log.cleanup.policy", TopicConfigTable.CleanupPolicy, DiscardRule.PoliciesOf),
        CanDiscard("log.cleaner.delete.retention.ms", TopicConfigTable.DeleteRetentionMs, DiscardRule.LimitOf),
        MustAgree("log.cleaner.min.cleanable.ratio", TopicConfigTable.MinCleanableDirtyRatio),
        CanDiscard("log.cleaner.min.compaction.lag.ms", TopicConfigTable.MinCompactionLagMs, DiscardRule.LimitOf),
        CanDiscard("log.cleaner.max.compaction.lag.ms", TopicConfigTable.MaxCompactionLagMs, DiscardRule.LimitOf),
        MustAgree("log.flush.interval.messages", TopicConfigTable.FlushMessages),
        MustAgree("log.flush.interval.ms", TopicConfigTable.FlushMs),
        MustAgree("log.roll.jitter.ms", TopicConfigTable.SegmentJitterMs),
        MustAgree("log.local.retention.ms", TopicConfigTable.LocalRetentionMs),
        MustAgree("log.local.retention.bytes", TopicConfigTable.LocalRetentionBytes),
        MustAgree("compression.type", TopicConfigTable.CompressionType),
        MustAgree("compression.gzip.level", TopicConfigTable.GzipLevel),
        MustAgree("compression.lz4.level", TopicConfigTable.Lz4Level),
        MustAgree("compression.zstd.level", TopicConfigTable.ZstdLevel),
    ];

    /// <summary>Never in a file, because all brokers must agree on it.</summary>
    public static readonly TopicDefaultSetting Racks = Of(LeaderRacks.Config, LeaderRacks.Config);

    public TopicConfigDefinition Config { get; } = config;

    public override TopicConfigType Type => Config.Type;

    internal override object? Read(string text) =>
        Config.Normalize(text) is var value && Config.Allows(value) ? value : null;

    private static TopicDefaultSetting Of(string key, string config) => new(key, TopicConfigTable.Find(config)!);

    private static TopicDefaultSetting MustAgree(string key, string config) =>
        Of(key, config).Declare(SettingRole.MustAgree);

    private static TopicDefaultSetting CanDiscard(string key, string config, Func<string, DiscardRule> rule) =>
        Of(key, config).Declare(read => SettingRole.CanDiscard(read, rule(config)));

    private TopicDefaultSetting Declare(Func<Func<BrokerOptions, object?>, SettingRole> role)
    {
        Table.Add(new(this, role(ValueIn), DynamicScope.PerBroker)
        {
            Apply = (o, v) => o with
            {
                Topics = o.Topics with { OtherDefaults = o.Topics.OtherDefaults.SetItem(Config.Name, (string)v) },
            },
            IfUnset = o => o with
            {
                Topics = o.Topics with { OtherDefaults = o.Topics.OtherDefaults.Remove(Config.Name) },
            },
        });
        return this;
    }

    private object ValueIn(BrokerOptions options)
    {
        string text = options.Topics.OtherDefaults.GetValueOrDefault(Config.Name, Config.Default);
        return Type == TopicConfigType.List ? SettingRole.SetOf(ConfigValues.Items(text))
            : long.TryParse(text, CultureInfo.InvariantCulture, out long whole) ? whole
            : double.TryParse(text, CultureInfo.InvariantCulture, out double ratio) ? ratio
            : text;
    }
}
