using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;

namespace Broker.Server.Services.Configs;

/// <summary>
/// Describes the resources of one request. Topics and groups inherit the same defaults, which are resolved once, so a
/// further one costs only the configs that it sets. Not thread-safe.
/// </summary>
/// <param name="own">The agreed static configuration.</param>
internal sealed class ConfigDescriber(BrokerOptions own, ClusterImage image)
{
    private readonly Dictionary<BrokerId, ConfigEntry[]> _brokers = [];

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

    /// <summary>Describes a broker once, however often the request names it.</summary>
    public ConfigEntry[] OfBroker(string name, Func<string, IEnumerable<ConfigEntry>> describe)
    {
        _ = BrokerConfigRequest.ReadBroker(name, out BrokerId broker);
        return _brokers.TryGetValue(broker, out ConfigEntry[]? known) ? known : _brokers[broker] = [.. describe(name)];
    }

    private static IEnumerable<ConfigEntry> Override(
        IEnumerable<ConfigEntry> defaults, IReadOnlyDictionary<string, string> configs, sbyte source) =>
        defaults.Select(entry => configs.TryGetValue(entry.Name, out string? value)
            ? entry with { Synonyms = [new(entry.Name, value, source), .. entry.Synonyms] }
            : entry);
}
