using Broker.Metadata;
using Broker.Server.Configuration;

namespace Broker.Server.Services.Configs;

/// <summary>A topic config's effective value, with its source and its fallbacks.</summary>
/// <param name="Synonyms">At least one.</param>
internal readonly record struct TopicConfigEntry(
    TopicConfigDefinition Definition, IReadOnlyList<ConfigSynonym> Synonyms)
{
    public string? Value => Synonyms[0].ValueFor(Definition.Name);

    public sbyte Source => Synonyms[0].Source;

    /// <summary>
    /// Unclean leader election is accepted for compatibility, but has only one value. Durability is fixed when the
    /// topic is created.
    /// </summary>
    public bool IsReadOnly =>
        Definition.Name is TopicConfigTable.UncleanLeaderElection or TopicConfigTable.Durability;

    /// <summary>All configs of a topic that has these overrides, ordered by name.</summary>
    /// <param name="own">The agreed static configuration.</param>
    public static IEnumerable<TopicConfigEntry> All(
        IReadOnlyDictionary<string, string> configs, BrokerOptions own, ClusterImage image)
    {
        TopicConfigDefaults defaults = own.Topics.Configs;
        foreach (TopicConfigDefinition definition in TopicConfigTable.All.OrderBy(
            definition => definition.Name, StringComparer.Ordinal))
        {
            string name = definition.Name;
            IEnumerable<ConfigSynonym> synonyms = defaults.Find(name) is { } setting
                ? ConfigSynonym.Of(setting, own, image)
                : [new ConfigSynonym(name, definition.Default, ConfigSynonym.Default)];
            if (configs.TryGetValue(name, out string? onTopic))
                synonyms = synonyms.Prepend(new ConfigSynonym(name, onTopic, ConfigSynonym.OnTopic));
            yield return new TopicConfigEntry(definition, [.. synonyms]);
        }
    }
}
