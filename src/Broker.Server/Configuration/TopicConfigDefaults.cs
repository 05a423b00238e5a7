using System.Collections.Immutable;
using System.Globalization;
using System.Runtime.CompilerServices;
using Broker.Metadata;

namespace Broker.Server.Configuration;

/// <summary>The broker's defaults for the topic configs that a topic does not set.</summary>
internal sealed class TopicConfigDefaults
{
    private readonly ImmutableSortedDictionary<string, (SettingDefinition Setting, string Value)> _byConfig;
    private readonly ImmutableSortedDictionary<string, string> _values;

    // By the topic's configs, which are replaced when they change.
    private readonly ConditionalWeakTable<ImmutableSortedDictionary<string, string>, TopicSettings> _parsed = [];

    public TopicConfigDefaults(TopicOptions options)
    {
        var defaults = ImmutableSortedDictionary.CreateBuilder<string, (SettingDefinition, string)>(
            StringComparer.Ordinal);
        defaults[TopicConfigTable.MinInSyncReplicas] = (Settings.MinInSyncReplicas, Text(options.MinInSyncReplicas));
        defaults[TopicConfigTable.MaxMessageBytes] = (Settings.MessageBytes, Text(options.MaxMessageBytes));
        defaults[TopicConfigTable.RetentionBytes] = (Settings.RetentionBytes, Text(options.RetentionBytes));
        defaults[TopicConfigTable.RetentionMs] = (Settings.RetentionTime, Milliseconds(options.RetentionTime));
        defaults[TopicConfigTable.SegmentBytes] = (Settings.SegmentBytes, Text(options.SegmentBytes));
        defaults[TopicConfigTable.SegmentMs] = (Settings.SegmentTime, Milliseconds(options.SegmentTime));
        foreach (TopicDefaultSetting setting in TopicDefaultSetting.All)
        {
            TopicConfigDefinition config = setting.Config;
            defaults[config.Name] = (setting, options.OtherDefaults.GetValueOrDefault(config.Name) ?? config.Default);
        }

        _byConfig = defaults.ToImmutable();
        _values = _byConfig.ToImmutableSortedDictionary(
            pair => pair.Key, pair => pair.Value.Value, StringComparer.Ordinal);
    }

    /// <summary>By topic config name.</summary>
    internal ImmutableSortedDictionary<string, string> Values => _values;

    /// <summary>The topic's effective settings.</summary>
    public TopicSettings SettingsOf(TopicImage topic) => InternalTopics.Writable(
        topic,
        _parsed.GetOrAdd(topic.Configs, static (own, defaults) => TopicSettings.From(defaults.SetItems(own)), _values));

    /// <summary>The broker's setting that this topic config falls back to; null if there is none.</summary>
    public SettingDefinition? Find(string config) =>
        config == LeaderRacks.Config ? TopicDefaultSetting.Racks : _byConfig.GetValueOrDefault(config).Setting;

    private static string Text(long value) => value.ToString(CultureInfo.InvariantCulture);

    private static string Milliseconds(TimeSpan time) => Text((long)time.TotalMilliseconds);
}
