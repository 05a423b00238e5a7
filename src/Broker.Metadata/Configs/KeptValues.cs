using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>
/// The committed values of the settings that can discard data (docs/design/data-safety.md). They are stored as one
/// cluster-wide config of KEY=VALUE pairs, which brokers of release 1.4.0 also apply, and which backups carry.
/// </summary>
internal static class KeptValues
{
    public const string Config = "inherited.settings";

    /// <summary>By key.</summary>
    public static IReadOnlyDictionary<string, string> In(ClusterImage image) =>
        Parse(image.ConfigsOf(BrokerId.None).GetValueOrDefault(Config, ""));

    public static Dictionary<string, string> Parse(string text) => text
        .Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        .Select(pair => pair.Split('=', 2)).DistinctBy(pair => pair[0])
        .ToDictionary(pair => pair[0], pair => pair.ElementAtOrDefault(1) ?? "?");

    public static string Format(IEnumerable<(string Key, string Value)> values) =>
        string.Join(';', values.Select(each => $"{each.Key}={each.Value}"));

    /// <summary>Returns the cluster-wide configs with these values in place of the stored ones.</summary>
    public static ImmutableSortedDictionary<string, string> With(
        ImmutableSortedDictionary<string, string> configs, IEnumerable<(string Key, string Value)> values) =>
        Format(values) is [_, ..] text ? configs.SetItem(Config, text) : configs.Remove(Config);

    /// <summary>
    /// The records that give one broker, or all, these configs. They drop the committed value of each setting that
    /// the request names and changes, and nothing else lowers one. Tools also delete configs that are not set, and
    /// replace all configs to change one.
    /// </summary>
    public static BrokerConfigsChanged[] Configure(
        ClusterImage image, BrokerId broker, ImmutableSortedDictionary<string, string> configs, string[] named)
    {
        ImmutableSortedDictionary<string, string> before = image.ConfigsOf(broker);
        ImmutableSortedDictionary<string, string> shared =
            broker == BrokerId.None ? configs : image.ConfigsOf(BrokerId.None);
        Dictionary<string, string> kept = Parse(shared.GetValueOrDefault(Config, ""));
        (string, string)[] staying =
        [
            .. from each in kept
               where !named.Contains(each.Key)
                   || before.GetValueOrDefault(each.Key) == configs.GetValueOrDefault(each.Key)
               select (each.Key, each.Value),
        ];
        return staying.Length == kept.Count ? [new(broker, configs)]
            : broker == BrokerId.None ? [new(broker, With(shared, staying))]
            : [new(broker, configs), new(BrokerId.None, With(shared, staying))];
    }
}
