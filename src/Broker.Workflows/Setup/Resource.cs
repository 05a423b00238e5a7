using System.Collections.Immutable;
using System.Globalization;

namespace Broker.Workflows.Setup;

/// <summary>A topic, user, ACL or other resource, as a file declares it or a cluster has it.</summary>
/// <param name="Name">Unique within its kind.</param>
internal sealed record Resource(string Name)
{
    /// <summary>Its fields and configs, in canonical spelling.</summary>
    public SortedDictionary<string, string> Values { get; init; } = new(StringComparer.Ordinal);

    /// <summary>In a file: where it starts.</summary>
    public int Line { get; init; }

    /// <summary>In a file: the line of each value.</summary>
    public Dictionary<string, int> Lines { get; init; } = [];

    /// <summary>In a cluster: the value that each config has unless it is set.</summary>
    public Dictionary<string, string> Inherited => field ??= [];

    /// <summary>
    /// In a cluster: the configs that creating it sets, or that the cluster holds. An omitted one returns to this
    /// value, and one that is not set stays so if a file declares its effective value.
    /// </summary>
    public ImmutableDictionary<string, string> Presets { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>In a cluster: whether something else owns it, so that it is neither exported nor pruned.</summary>
    public bool IsImplicit { get; init; }

    /// <summary>In a cluster: why the caller cannot read it.</summary>
    public string? Denial { get; init; }

    /// <summary>It is known well enough to be deleted, in spite of a <see cref="Denial"/>.</summary>
    public bool IsPrunable { get; init; }

    /// <summary>In a cluster: what an export cannot carry over.</summary>
    public List<string> Remarks => field ??= [];

    /// <summary>Null stands for an absent value.</summary>
    public string? this[string key]
    {
        get => Values.GetValueOrDefault(key);
        set
        {
            if (value is null)
                Values.Remove(key);
            else
                Values[key] = value;
        }
    }

    /// <summary>Quotes a part of a <see cref="Name"/> if two resources could otherwise get the same name.</summary>
    /// <param name="next">The text that starts the next part.</param>
    public static string? Delimit(string? part, string next) =>
        part is ['"', ..] || part?.Contains(next, StringComparison.Ordinal) == true ? Json.Quote(part) : part;

    public long? Number(string key) => this[key] is { } text ? long.Parse(text, CultureInfo.InvariantCulture) : null;

    public string? Effective(string key) => this[key] ?? Inherited.GetValueOrDefault(key);

    /// <summary>A copy that states the effective value of each preset, so that it is the same in any cluster.</summary>
    public Resource WithPresets()
    {
        Resource copy = Copy();
        foreach (string key in Presets.Keys)
            copy[key] = Effective(key);
        return copy;
    }

    public Resource Copy() => this with { Values = new(Values, StringComparer.Ordinal) };
}
