using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Configuration.Live;

/// <summary>
/// The static settings of a replaced cluster that keep more data than those of its successor's brokers. A restore or a
/// promotion stores them in one dynamic config, where they count like the static settings of another broker. Removing
/// that config is therefore reviewed like any other change of a default.
/// </summary>
internal static class InheritedSettings
{
    public static readonly Setting<IReadOnlyDictionary<string, string>> Setting = new(
        "inherited.settings", "", "KEY=VALUE pairs of settings that can discard data, separated by semicolons",
        "Static settings of the [replaced cluster](second-site.md#settings) that keep more data than the brokers' own.",
        text => Parse(text) is var values && values.All(IsValid) ? values : null);

    public static string Key => Setting.Key;

    /// <summary>By key.</summary>
    public static IReadOnlyDictionary<string, string> In(ClusterImage image) =>
        Parse(image.ConfigsOf(BrokerId.None).GetValueOrDefault(Key, ""));

    public static string Format(IEnumerable<(string Key, string Value)> settings) =>
        string.Join(';', settings.Select(each => $"{each.Key}={each.Value}"));

    private static Dictionary<string, string> Parse(string text) => text
        .Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        .Select(pair => pair.Split('=', 2)).DistinctBy(pair => pair[0])
        .ToDictionary(pair => pair[0], pair => pair.ElementAtOrDefault(1) ?? "?");

    // Brokers that share no cleanup policy agree on an empty list, which no file can have.
    private static bool IsValid(KeyValuePair<string, string> pair) =>
        Array.Find(StaticValues.Discarding, each => each.Key == pair.Key) is { } setting
        && ((pair.Value.Length == 0 && setting.Definition.Type == TopicConfigType.List)
            || setting.ValueIn(setting.With(SettingBinding.Defaults, pair.Value)) == pair.Value);
}
