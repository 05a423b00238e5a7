using Broker.Metadata;
using Broker.Server.Configuration;

namespace Broker.Server.Services.Configs;

/// <summary>
/// Describes the topics and groups of one request. They inherit the same defaults, which are resolved once, so a
/// further resource costs only the configs that it sets. Not thread-safe.
/// </summary>
/// <param name="own">The agreed static configuration.</param>
internal sealed class ConfigDescriber(BrokerOptions own, ClusterImage image)
{
    private ConfigEntry[] TopicDefaults => field ??=
    [
        .. TopicConfigEntry.All(new Dictionary<string, string>(), own, image)
            .Select(entry => ConfigEntry.Of(entry.Definition, entry.Synonyms, entry.IsReadOnly)),
    ];

    private ConfigEntry[] InheritedByGroups => field ??= [.. GroupConfigEntries.Inherited(own, image)];

    public IEnumerable<ConfigEntry> OfTopic(string name) =>
        Override(TopicDefaults, image.Topics[name].Configs, ConfigSynonym.OnTopic);

    public IEnumerable<ConfigEntry> OfGroup(string id) => Override(
        GroupConfigEntries.DefaultsOf(id, InheritedByGroups, image), image.ConfigsOfGroup(id), ConfigSynonym.OnGroup);

    private static IEnumerable<ConfigEntry> Override(
        IEnumerable<ConfigEntry> defaults, IReadOnlyDictionary<string, string> configs, sbyte source) =>
        defaults.Select(entry => configs.TryGetValue(entry.Name, out string? value)
            ? entry with { Synonyms = [new(entry.Name, value, source), .. entry.Synonyms] }
            : entry);
}
