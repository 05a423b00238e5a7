using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Configuration.Live;

/// <summary>
/// The settings that can be changed while brokers run (KIP-226), for one broker or for all. All others are read at
/// startup. A test compares docs/reference/settings.md with this list.
/// </summary>
internal static class DynamicSettings
{
    public static readonly IReadOnlyList<DynamicSetting> All =
    [
        .. from setting in Settings.All
           let declared = Settings.Find(setting.Key)!
           let scope = setting is SettingAlias alias ? alias.Dynamic : declared.Dynamic
           where scope is not null
           select new DynamicSetting(setting, scope.Value, declared),
    ];

    /// <summary>As in Kafka, these are described only while they are set.</summary>
    internal static readonly IReadOnlyList<DynamicSetting> Throttles =
    [
        Throttle(ReplicationThrottles.LeaderRate, "Bytes per second that this broker's throttled leaders send."),
        Throttle(
            ReplicationThrottles.FollowerRate,
            "Bytes per second that each other broker sends to this broker's throttled followers."),
        Throttle("replica.alter.log.dirs.io.max.bytes.per.second", "No effect: a broker has one log directory."),
    ];

    /// <summary>Never in a file: other brokers read these from the metadata.</summary>
    internal static readonly IReadOnlyList<DynamicSetting> MetadataOnly =
    [
        DynamicSetting.StoredOnly(TopicDefaultSetting.Racks, DynamicScope.ClusterWide),
        DynamicSetting.StoredOnly(KeptSettings.Setting, DynamicScope.ClusterWide),
        CordonConfig.Setting,
        .. Throttles,
    ];

    /// <summary>Returns null if the key is unknown or not dynamic.</summary>
    public static DynamicSetting? Find(string key) =>
        All.Concat(MetadataOnly).Append(BalancerSettings.Maintenance).FirstOrDefault(setting => setting.Key == key)
        ?? ListenerLimits.Find(key) ?? (IgnoredSetting.Find(key) is { } ignored ? StoredOnly(ignored) : null)
        ?? (RetiredSetting.Find(key) is { Dynamic: { } scope } gone ? DynamicSetting.StoredOnly(gone, scope) : null);

    /// <summary>A cluster's values, dynamic or not, that keep data which the defaults would discard.</summary>
    /// <param name="files">The static values of at least one broker, by key.</param>
    /// <param name="committed">The <see cref="KeptValues"/>.</param>
    public static Dictionary<string, string> KeepingMoreThanDefaults(
        IEnumerable<IReadOnlyDictionary<string, string>> files, IReadOnlyDictionary<string, string> committed)
    {
        StaticValues kept = StaticValues.KeepingMost([.. files.Select(each => new StaticValues(each))])
            .KeepingAlso(committed);
        return new StaticValues(new Dictionary<string, string>()).KeepingLessThan(kept)
            .ToDictionary(each => each.Key, each => kept[each]);
    }

    /// <summary>The dynamic value that overrides a setting on one broker, or on all; null if there is none.</summary>
    internal static string? ValueIn(ClusterImage image, BrokerId broker, string key) => SettingAlias.NamesOf(key)
        .Where(name => image.ConfigsOf(broker).ContainsKey(name) && Find(name) is { HasEffect: true })
        .Select(name => image.ConfigsOf(broker)[name]).FirstOrDefault();

    /// <summary>Returns null if the key can be changed in this scope, and otherwise the reason.</summary>
    internal static string? CheckName(string key, bool ofAllBrokers)
    {
        if (key is ClusterImage.MaintenanceConfig or ClusterImage.CordonConfig && ofAllBrokers)
            return $"{key} is a per-broker config: specify a broker id.";

        if (Find(key) is { } setting)
        {
            return setting.IsOfCluster && !ofAllBrokers
                ? $"{key} is cluster-wide: set it for all brokers with an empty resource name (`broker cluster config` "
                    + "without a broker id)."
                : null;
        }

        if (RetiredSetting.Find(key) is { } retired)
            return $"{key} is retired. {retired.Meaning}";

        if (Settings.All.Any(one => one.Key == key) || ListenerSettings.Match(key) is not null
            || KafkaSettings.Keys.Contains(key) || UnknownSettings.ConcernsSecurity(key))
        {
            return $"{key} cannot be updated dynamically: set it in the broker's configuration and restart the broker. "
                + $"The dynamic configs are {string.Join(", ", All.Select(one => one.Key))}.";
        }

        string suggestion = NearestName.Suggestion(
            key,
            Settings.All.Concat(IgnoredSetting.All).Select(one => one.Key)
                .Concat(MetadataOnly.Select(one => one.Key)));
        return $"There is no broker config '{key}'.{suggestion}";
    }

    /// <summary>Returns null if the values are valid for this broker, and otherwise the errors.</summary>
    /// <param name="own">The options to which the values apply.</param>
    /// <param name="configs">Their keys must be dynamic.</param>
    /// <param name="current">The options before the change, if it also deletes values.</param>
    internal static string? CheckValues(
        BrokerOptions own, IEnumerable<KeyValuePair<string, string>> configs, BrokerOptions? current = null)
    {
        SettingErrors errors = [];
        BrokerOptions changed = own;
        foreach ((string key, string value) in configs)
        {
            DynamicSetting setting = Find(key)!;
            if (setting.Set(changed, value) is { } next)
                changed = next;
            else
                errors.Add(key, $"found '{value}'; allowed: {setting.Definition.Allowed}.");
        }

        // Only new errors count: defaults derived from a small heap need not meet the rules for files.
        SettingErrors before = [], after = [];
        BrokerOptionsRules.Check(current ?? own, before);
        BrokerOptionsRules.Check(changed, after);
        errors.AddRange(after.Except(before));
        return errors.Count == 0 ? null : string.Join(' ', errors);
    }

    private static DynamicSetting Throttle(string key, string meaning) =>
        StoredOnly(SettingKind.Long(key, long.MaxValue, 0, long.MaxValue, meaning));

    private static DynamicSetting StoredOnly(SettingDefinition setting) =>
        DynamicSetting.StoredOnly(setting, DynamicScope.PerBroker);
}
