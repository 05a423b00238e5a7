using System.Globalization;
using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Configuration.Live;

/// <summary>
/// Resolves the settings that can discard data. Each has one value in a cluster: the committed one in
/// <see cref="KeptValues"/>, unless a broker requests a value that keeps more. Pure.
/// </summary>
internal static class KeptSettings
{
    public static readonly Setting<IReadOnlyDictionary<string, string>> Setting = new(
        KeptValues.Config, "", "KEY=VALUE pairs of settings that can discard data, separated by semicolons",
        "The values that the cluster [still keeps](deletion.md#lower-a-default), although the brokers' files ask for "
        + "less. The controller maintains it. Delete it to apply the files.",
        text => KeptValues.Parse(text) is var values && values.All(IsValid) ? values : null);

    /// <summary>What one broker requests: its static values, unless dynamic configs override them.</summary>
    public static StaticValues RequestedBy(BrokerId broker, StaticValues file, ClusterImage image)
    {
        BrokerOptions options = LiveOptions.WithDynamic(
            file.ApplyTo(SettingBinding.Defaults),
            image.ConfigsOf(BrokerId.None).Concat(image.ConfigsOf(broker))
                .Where(config => Settings.Find(config.Key)?.Role.Discards is not null));
        Dictionary<string, string> values =
            StaticValues.Discarding.ToDictionary(each => each.Key, each => each.ValueIn(options));

        // The meaning of -1 depends on backup.retained.points, so only the resulting numbers can be compared.
        (int hours, int days) = options.Backup.History;
        values[BackupSettings.RetainedHours.Key] = hours.ToString(CultureInfo.InvariantCulture);
        values[BackupSettings.RetainedDays.Key] = days.ToString(CultureInfo.InvariantCulture);
        return new(values);
    }

    /// <summary>The cluster's values by its metadata alone; null if that has no broker's static settings.</summary>
    public static StaticValues? In(ClusterImage image) =>
        image.StaticSettings.IsEmpty ? null : Resolve(StoredRequests(image), image);

    /// <param name="requests">Of at least one broker.</param>
    public static StaticValues Resolve(IEnumerable<StaticValues> requests, ClusterImage image)
    {
        var requested = StaticValues.KeepingMost([.. requests]);
        var values = new Dictionary<string, string>(requested.NonDefault);
        foreach ((SettingDeclaration setting, string value) in Committed(image))
            values[setting.Key] = setting.Role.Discards!.Raise(value, requested[setting]);
        return new(values);
    }

    /// <summary>The committed values that keep more than any broker requests.</summary>
    public static IEnumerable<(string Key, string Value)> Unrequested(ClusterImage image)
    {
        StaticValues? requested =
            image.StaticSettings.IsEmpty ? null : StaticValues.KeepingMost([.. StoredRequests(image)]);
        return from each in Committed(image)
               let most = requested?[each.Setting]
               where most is null || each.Setting.Role.Discards!.Raise(each.Value, most) != most
               select (each.Setting.Key, each.Value);
    }

    private static IEnumerable<StaticValues> StoredRequests(ClusterImage image) =>
        image.StaticSettings.Select(each => RequestedBy(each.Key, new(each.Value), image));

    // A config of all brokers was set by a reviewed command, so it replaces the committed value.
    private static IEnumerable<(SettingDeclaration Setting, string Value)> Committed(ClusterImage image)
    {
        IReadOnlyDictionary<string, string> stored = KeptValues.In(image);
        return from setting in StaticValues.Discarding
               where stored.ContainsKey(setting.Key)
                   && DynamicSettings.ValueIn(image, BrokerId.None, setting.Key) is null
               select (setting, stored[setting.Key]);
    }

    // Brokers that share no cleanup policy agree on an empty list, which no file can have.
    private static bool IsValid(KeyValuePair<string, string> pair) =>
        Array.Find(StaticValues.Discarding, each => each.Key == pair.Key) is { } setting
        && ((pair.Value.Length == 0 && setting.Definition.Type == TopicConfigType.List)
            || setting.ValueIn(setting.With(SettingBinding.Defaults, pair.Value)) == pair.Value);
}
