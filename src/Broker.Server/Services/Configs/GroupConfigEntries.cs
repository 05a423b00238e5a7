using Broker.Metadata;
using Broker.Server.Configuration;

namespace Broker.Server.Services.Configs;

/// <summary>A group's effective configs: those set on it, then the broker's "group." settings.</summary>
internal static class GroupConfigEntries
{
    private static readonly Dictionary<string, SettingDefinition?> SettingsByConfig = GroupConfigTable.All.ToDictionary(
        config => config.Name, config => Settings.All.FirstOrDefault(setting => setting.Key == $"group.{config.Name}"));

    public static IEnumerable<ConfigEntry> Of(string group, BrokerOptions own, ClusterImage image)
    {
        var ofQueue = QueueConfigs.GroupDefaults(group, image);
        foreach (TopicConfigDefinition config in GroupConfigTable.All)
        {
            IEnumerable<ConfigSynonym> synonyms = ofQueue.TryGetValue(config.Name, out string? fallback)
                ? [new ConfigSynonym(config.Name, fallback, ConfigSynonym.Default)]
                : Fallbacks(config, own, image);
            if (image.ConfigsOfGroup(group).TryGetValue(config.Name, out string? value))
                synonyms = synonyms.Prepend(new ConfigSynonym(config.Name, value, ConfigSynonym.OnGroup));
            yield return ConfigEntry.Of(config, [.. synonyms], isReadOnly: false);
        }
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
