namespace Broker.Schemas;

/// <summary>
/// Finds subschemas that have the same assertions at every depth. Those include each other whatever keywords they use,
/// so the parts of a schema that did not change need no reasoning.
/// </summary>
internal sealed class JsonEquivalence(Findings findings)
{
    private readonly Dictionary<(Subschema, Subschema), bool> _same = [];

    /// <summary>Visits each reachable pair once; a difference then spreads to every pair that leads to it.</summary>
    public bool Same(Subschema left, Subschema right)
    {
        findings.Spend();
        if (_same.TryGetValue((left, right), out bool known))
        {
            return known;
        }

        // A pair is charged when it is queued, because that is when it takes memory.
        findings.Spend(8);
        var parents = new Dictionary<(Subschema, Subschema), List<(Subschema, Subschema)>> { [(left, right)] = [] };
        Queue<(Subschema Left, Subschema Right)> pending = new([(left, right)]), different = new();
        while (pending.TryDequeue(out var pair))
        {
            bool visited = _same.TryGetValue(pair, out bool same);
            if (visited ? !same : !SameAssertions(pair.Left, pair.Right))
            {
                different.Enqueue(pair);
            }
            else if (!visited)
            {
                foreach (var child in ChildrenOf(pair.Left, pair.Right))
                {
                    findings.Spend();
                    if (parents.TryAdd(child, []))
                    {
                        findings.Spend(8);
                        pending.Enqueue(child);
                    }

                    parents[child].Add(pair);
                }
            }

            _same[pair] = true;
        }

        while (different.TryDequeue(out var pair))
        {
            if (_same[pair])
            {
                _same[pair] = false;
                parents[pair].ForEach(different.Enqueue);
            }
        }

        return _same[(left, right)];
    }

    private static Subschema?[] Singles(Subschema s) =>
    [
        s.Items, s.Contains, s.UnevaluatedItems, s.AdditionalProperties, s.PropertyNames, s.UnevaluatedProperties,
        s.Not, s.If, s.Then, s.Else,
    ];

    private static IEnumerable<Subschema> Ordered(Subschema s) =>
        Singles(s).OfType<Subschema>().Concat(s.PrefixItems).Concat(s.AllOf).Concat(s.AnyOf).Concat(s.OneOf)
            .Concat(s.PatternProperties.Select(each => each.Schema));

    private static IEnumerable<(Subschema, Subschema)> ChildrenOf(Subschema left, Subschema right) =>
        Ordered(left).Zip(Ordered(right)).Concat(
            (left.Properties ?? []).Select(property => (property.Value, right.Properties![property.Key])));

    private static bool SameBound(JsonBound? left, JsonBound? right) =>
        left?.Value == right?.Value && left?.IsExclusive == right?.IsExclusive;

    private bool SameAssertions(Subschema a, Subschema b) =>
        a.Types == b.Types && a.Length == b.Length && a.ItemCount == b.ItemCount &&
        a.ContainsCount == b.ContainsCount && a.PropertyCount == b.PropertyCount && a.UniqueItems == b.UniqueItems &&
        a.ContainsEvaluates == b.ContainsEvaluates && a.Pattern?.Source == b.Pattern?.Source &&
        SameBound(a.Minimum, b.Minimum) && SameBound(a.Maximum, b.Maximum) && SameBound(a.MultipleOf, b.MultipleOf) &&
        a.PrefixItems.Length == b.PrefixItems.Length && a.AllOf.Length == b.AllOf.Length &&
        a.AnyOf.Length == b.AnyOf.Length && a.OneOf.Length == b.OneOf.Length &&
        Singles(a).Zip(Singles(b)).All(pair => (pair.First is null) == (pair.Second is null)) &&
        SameNames(a.Required, b.Required) && SameNames(a.Values?.Keys, b.Values?.Keys) &&
        SameNames(a.Properties?.Keys, b.Properties?.Keys) && SameNames(Patterns(a), Patterns(b));

    private HashSet<string> Patterns(Subschema schema)
    {
        findings.Spend(schema.PatternProperties.Length);
        return [.. schema.PatternProperties.Select(each => each.Pattern.Source)];
    }

    private bool SameNames(ICollection<string>? left, ICollection<string>? right) =>
        left?.Count == right?.Count && (left ?? []).All(name =>
        {
            findings.Spend(1 + (name.Length / 64));
            return right!.Contains(name);
        });
}
