using System.Collections.Immutable;

namespace Broker.Chaos.Workloads;

/// <summary>
/// Prefixes the names of a run's topics and groups. A name is remembered before its first use, so that cleanup also
/// covers a creation whose result is unknown. Thread-safe.
/// </summary>
internal sealed class OwnedNames(string prefix)
{
    private ImmutableSortedSet<string> _topics = [];
    private ImmutableSortedSet<string> _groups = [];
    private ImmutableSortedSet<string> _shareGroups = [];

    public string Prefix => prefix;

    public IReadOnlyList<string> Topics => _topics;

    public IReadOnlyList<string> Groups => _groups;

    public IReadOnlyList<string> ShareGroups => _shareGroups;

    /// <summary>Names that no other run uses.</summary>
    public static OwnedNames Unique(string prefix) => new($"{prefix}{Random.Shared.GetHexString(10, true)}-");

    public string Topic(string name) => Add(ref _topics, prefix + name);

    public string Group(string name) => Add(ref _groups, prefix + name);

    public string ShareGroup(string name) => Add(ref _shareGroups, prefix + name);

    private static string Add(ref ImmutableSortedSet<string> names, string name)
    {
        ImmutableInterlocked.Update(ref names, all => all.Add(name));
        return name;
    }
}
