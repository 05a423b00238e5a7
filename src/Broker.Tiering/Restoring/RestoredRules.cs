using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using BrokerConfigs = System.Collections.Immutable.ImmutableSortedDictionary<
    Broker.Model.BrokerId, System.Collections.Immutable.ImmutableSortedDictionary<string, string>>;

namespace Broker.Tiering.Restoring;

/// <summary>
/// Reviews the change of rules that a restore is: static settings and the configs of single brokers end with the old
/// brokers. A restore cannot refuse, so the new cluster inherits every value that keeps more. Every host derives the
/// configs by itself, and may run release 1.4.0, so for that release's backups the result must not change. Only a
/// retired setting is dropped, because no broker would start with it. Pure.
/// </summary>
internal static class RestoredRules
{
    /// <summary>The options by which a cluster discards data; null if its metadata lacks its static settings.</summary>
    public static BrokerOptions? OptionsIn(ClusterImage image) =>
        KeptSettings.In(image)?.ApplyTo(SettingBinding.Defaults);

    /// <summary>The values of the old cluster that some of the new brokers would not keep by themselves.</summary>
    public static IEnumerable<(string Key, string Value)> Inherited(ClusterImage old, RestoreRecord record) =>
        BeyondFiles(old, record).Where(each => DynamicSettings.ValueIn(old, BrokerId.None, each.Key) is null);

    /// <summary>Describes the retired settings by which the old cluster kept data; null if it had none.</summary>
    public static string? FindDropped(ClusterImage old) =>
        FindDropped([KeptValues.In(old), .. old.StaticSettings.Values]);

    /// <inheritdoc cref="FindDropped(ClusterImage)"/>
    public static string? FindDropped(IReadOnlyList<IReadOnlyDictionary<string, string>> settings) => string.Join(
        "; ",
        from retired in RetiredSetting.All
        where retired.KeptData
            && settings.Any(each => each.GetValueOrDefault(retired.Key) is { } value && retired.Refuses(value))
        select $"the cluster would lose {retired.Key}=true, which was removed ({retired.Meaning})")
        is [_, ..] text ? text : null;

    /// <summary>The dynamic broker configs of the new cluster.</summary>
    /// <param name="returning">The configs that single brokers had when the cluster was last at this site.</param>
    public static BrokerConfigs ConfigsAfter(ClusterImage old, RestoreRecord record, BrokerConfigs returning)
    {
        IReadOnlyDictionary<string, string> stored = KeptValues.In(old);
        IEnumerable<(string Key, string Value)> committed =
            from setting in StaticValues.Discarding
            where CommitsAllValues(old) && IsInherited(setting, record)
            select (setting.Key, stored[setting.Key]);
        ImmutableSortedDictionary<string, string> shared = KeptValues.With(
            old.ConfigsOf(BrokerId.None), BeyondFiles(old, record).UnionBy(committed, each => each.Key));
        BrokerConfigs configs = returning.RemoveRange(returning.Keys.Except(record.Brokers));
        ClusterImage next = old with { BrokerConfigs = shared.IsEmpty ? configs : configs.Add(BrokerId.None, shared) };
        if (old.StaticSettings.IsEmpty || record.Hosts.IsEmpty)
            return next.BrokerConfigs;

        // Only a config of one broker can keep more than a cluster-wide one.
        StaticValues agreed = StaticValues
            .KeepingMost([.. old.StaticSettings.Values.Select(each => new StaticValues(each))])
            .KeepingAlso(KeptValues.In(old));
        StaticValues kept = EffectiveIn(old, agreed, old.Brokers.Keys);
        StaticValues own = StaticValues.KeepingMost([.. record.Hosts.Select(each => each.Settings)])
            .KeepingAlso(KeptValues.In(next));
        StaticValues baseline = EffectiveIn(next, own, [BrokerId.None]);
        StaticValues best = EffectiveIn(next, own, record.Brokers);
        foreach (BrokerId broker in record.Brokers)
        {
            StaticValues effective = EffectiveIn(next, own, [broker]);
            ImmutableSortedDictionary<string, string> ofBroker = next.ConfigsOf(broker);
            foreach (SettingDeclaration setting in effective.KeepingLessThan(kept)
                .Where(each => each.Dynamic == DynamicScope.PerBroker))
            {
                // If a returning config has the kept value, the last move only copied it to the other brokers.
                if (best[setting] != kept[setting] && baseline.KeepingLessThan(kept).Contains(setting))
                    ofBroker = ofBroker.RemoveRange(SettingAlias.NamesOf(setting.Key)).Add(setting.Key, kept[setting]);
                else if (effective.KeepingLessThan(baseline).Contains(setting))
                    ofBroker = ofBroker.RemoveRange(SettingAlias.NamesOf(setting.Key));
            }

            configs = ofBroker.IsEmpty ? configs.Remove(broker) : configs.SetItem(broker, ofBroker);
        }

        return shared.IsEmpty ? configs : configs.Add(BrokerId.None, shared);
    }

    private static IEnumerable<(string Key, string Value)> BeyondFiles(ClusterImage old, RestoreRecord record)
    {
        if (old.StaticSettings.IsEmpty || record.Hosts.IsEmpty)
            return KeptValues.In(old).Select(each => (each.Key, each.Value)).Except(RetiredConfigs.Refused(old));
        StaticValues agreed = StaticValues
            .KeepingMost([.. old.StaticSettings.Values.Select(each => Resolve(new(each), old))])
            .KeepingAlso(KeptValues.In(old));

        return from setting in StaticValues.Discarding
               where record.Hosts.Any(host => Resolve(host.Settings, old).KeepingLessThan(agreed).Contains(setting))
                   && IsInherited(setting, record)
               select (setting.Key, agreed[setting]);
    }

    // Only a controller of 2.0.0 or later commits all values, and a standby site is upgraded first.
    private static bool CommitsAllValues(ClusterImage image) =>
        KeptValues.In(image) is var stored && StaticValues.Discarding.All(each => stored.ContainsKey(each.Key));

    // A copy has backups of its own.
    private static bool IsInherited(SettingDeclaration setting, RestoreRecord record) =>
        record.Source.Length == 0 || !setting.Key.StartsWith("backup.", StringComparison.Ordinal);

    // The meaning of -1 depends on backup.retained.points, so only the resulting numbers can be compared.
    private static StaticValues Resolve(StaticValues values, ClusterImage image)
    {
        // Under release 1.4.0, it means 0 in a cluster that began before 1.1.0.
        BackupOptions options = values.ApplyTo(SettingBinding.Defaults).Backup;
        (int hours, int days) = image.KeepsBackupHistory || CommitsAllValues(image)
            ? options.History
            : (Math.Max(0, options.RetainedHours), Math.Max(0, options.RetainedDays));
        return new(new Dictionary<string, string>(values.NonDefault)
        {
            [BackupSettings.RetainedHours.Key] = $"{hours}",
            [BackupSettings.RetainedDays.Key] = $"{days}",
        });
    }

    private static StaticValues EffectiveIn(ClusterImage image, StaticValues agreed, IEnumerable<BrokerId> brokers)
    {
        BrokerOptions options = agreed.ApplyTo(SettingBinding.Defaults);
        return StaticValues.KeepingMost(
            [.. brokers.Select(broker => StaticValues.Of(LiveOptions.WithDynamic(options, image, broker)))]);
    }
}
