using System.Collections.Immutable;

namespace Broker.Metadata;

/// <summary>A requested change to a group's configs. The group need not exist.</summary>
/// <param name="ReplacesAll">Configs that are not named return to their defaults.</param>
/// <param name="Defaults">The defaults of the broker that received the request, by group config name.</param>
internal sealed record GroupConfigSpec(
    string Group, bool ReplacesAll, ImmutableArray<ConfigChange> Changes, IReadOnlyDictionary<string, string> Defaults);
