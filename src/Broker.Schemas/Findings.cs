namespace Broker.Schemas;

/// <summary>The incompatibilities that one check has found, and the work it has left.</summary>
internal sealed class Findings
{
    private readonly List<(FieldPath Path, string Reason)> _found = [];
    private WorkBudget _budget = WorkBudget.OfSteps(SchemaLimits.MaxCompatibilitySteps);

    public ref WorkBudget Budget => ref _budget;

    /// <summary>Whether a JSON property that only one schema declares is taken to be harmless.</summary>
    public bool IsLenient { get; init; }

    /// <summary>Whether further findings would not be reported.</summary>
    public bool IsFull => _found.Count >= SchemaLimits.MaxIncompatibilities;

    public int Count => _found.Count;

    public (FieldPath Path, string Reason) this[int index] => _found[index];

    public void Add(FieldPath path, string reason)
    {
        Spend(20);
        _found.Add((path, reason));
    }

    /// <summary>Discards the findings of an attempt that began when there were <paramref name="count"/>.</summary>
    public void Truncate(int count) => _found.RemoveRange(count, _found.Count - count);

    public void Spend(long steps = 1)
    {
        if (!_budget.TrySpend(steps))
        {
            throw Fault.TooMuchWork().ToException();
        }
    }

    public List<Incompatibility> ToList() =>
    [
        .. _found.Select(found => new Incompatibility(found.Path.ToString(), found.Reason))
            .Take(SchemaLimits.MaxIncompatibilities).Distinct(),
    ];
}

/// <summary>A field of a schema. Paths share their prefixes, and only reported ones become text.</summary>
internal sealed class FieldPath(FieldPath? parent, string name)
{
    private const int MaxSegments = 64;

    private readonly FieldPath? _parent = parent;
    private readonly string _name = name;

    public static FieldPath Root { get; } = new(null, "$");

    public FieldPath Field(string field) => new(this, field);

    public FieldPath Items() => new(this, "[]");

    public override string ToString()
    {
        var segments = new List<string>();
        FieldPath? path = this;
        for (; path is not null && segments.Count < MaxSegments; path = path._parent)
        {
            bool bare = path._parent is null || path._name.StartsWith('[');
            segments.Add(bare ? Excerpt.Of(path._name) : "." + Excerpt.Of(path._name));
        }

        segments.Reverse();
        return (path is null ? "" : "..") + string.Concat(segments);
    }
}
