using Broker.Metadata;

namespace Broker.Server.Services.Configs;

/// <summary>One described config of any resource.</summary>
/// <param name="Synonyms">In order of precedence; the first is in effect.</param>
internal sealed record ConfigEntry(
    string Name, TopicConfigType Type, string? Documentation, IReadOnlyList<ConfigSynonym> Synonyms, bool IsReadOnly)
{
    public string? Value => Synonyms[0].ValueFor(Name);

    public static ConfigEntry Of(
        TopicConfigDefinition config, IReadOnlyList<ConfigSynonym> synonyms, bool isReadOnly) =>
        new(config.Name, config.Type, config.Documentation, synonyms, isReadOnly);
}
