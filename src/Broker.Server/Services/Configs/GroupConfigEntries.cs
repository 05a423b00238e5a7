using Broker.Metadata;
using Broker.Server.Configuration;

namespace Broker.Server.Services.Configs;

/// <summary>The configs that a group inherits from the broker's "group." settings.</summary>
internal static class GroupConfigEntries
{
    private static readonly Dictionary<string, SettingDefinition?> SettingsByConfig = GroupConfigTable.All.ToDictionary(
        config => config.Name, config => Settings.All.FirstOrDefault(setting => setting.Key == $"group.{config.Name}"));

    public static IEnumerable<ConfigEntry> Inherited(BrokerOptions own, ClusterImage image) =>
        GroupConfigTable.All.Select(
            config => ConfigEntry.Of(config, [.. Fallbacks(config, own, image)], isReadOnly: false));

    /// <summary>A queue's own defaults replace the inherited ones.</summary>
    public static IEnumerable<ConfigEntry> DefaultsOf(string group, ConfigEntry[] inherited, ClusterImage image)
    {
        var ofQueue = image.GroupOf(group).ConfigDefaults;
        return inherited.Select(entry => ofQueue.TryGetValue(entry.Name, out string? value)
            ? entry with { Synonyms = [new(entry.Name, value, ConfigSynonym.Default)] }
            : entry);
    }

    public static Dictionary<string, string> Defaults(BrokerOptions own, ClusterImage image) =>
        GroupConfigTable.All.ToDictionary(
            config => config.Name, config => Fallbacks(config, own, image).First().Value!);

    private static IEnumerable<ConfigSynonym> Fallbacks(
        TopicConfigDefinition config, BrokerOptions own, ClusterImage image) =>
        SettingsByConfig[config.Name] is { } setting
            ? ConfigSynonym.Of(setting, own, image)
            : [new ConfigSynonym(config.Name, config.Default, ConfigSynonym.Default)];
}
