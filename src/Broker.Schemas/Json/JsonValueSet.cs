using System.Text.Json;

namespace Broker.Schemas;

/// <summary>
/// What is known about the values that a writer may produce at one place: they have one of <see cref="Types"/>, match
/// all of <see cref="Schemas"/> and none of <see cref="Excluded"/>. Every query errs toward more values.
/// </summary>
internal sealed class JsonValueSet
{
    private readonly Findings _findings;

    private JsonValueSet(Findings findings) => _findings = findings;

    public JsonTypes Types { get; private set; } = JsonTypes.All;

    /// <summary>With each schema, those under its allOf and $ref.</summary>
    public HashSet<Subschema> Schemas { get; private init; } = [];

    public HashSet<Subschema> Excluded { get; private init; } = [];

    /// <summary>The choices among the schemas that have not been split into cases yet.</summary>
    private List<Choice> Open { get; init; } = [];

    public bool HasCases => Open.Count > 0;

    public static IEqualityComparer<JsonValueSet> ByContent { get; } = new ContentComparer();

    public static JsonValueSet Of(
        Findings findings, IEnumerable<Subschema?> schemas, JsonTypes types = JsonTypes.All) =>
        new JsonValueSet(findings) { Types = types }.Add(schemas, []);

    /// <summary>The schema, and the in-place schemas that always apply or else those that may apply.</summary>
    public static HashSet<Subschema> Applied(Subschema schema, bool always, Findings findings)
    {
        HashSet<Subschema> found = [];
        for (var pending = new Stack<Subschema>([schema]); pending.TryPop(out var next);)
        {
            findings.Spend();
            foreach (var inner in !found.Add(next) ? [] : always ? next.AllOf : next.InPlace)
            {
                pending.Push(inner);
            }
        }

        return found;
    }

    /// <summary>The schemas that one schema's own keywords apply to a property.</summary>
    public static List<Subschema> OwnSchemasOf(Subschema schema, string name, Findings findings)
    {
        findings.Spend(1 + (name.Length / 64));
        List<Subschema> found = schema.Properties?.GetValueOrDefault(name) is { } declared ? [declared] : [];
        foreach (var (pattern, matched) in schema.PatternProperties)
        {
            if (pattern.IsMatch(name, ref findings.Budget))
            {
                found.Add(matched);
            }
        }

        return found.Count == 0 && schema.AdditionalProperties is { } additional ? [additional] : found;
    }

    public static Subschema? OwnSchemaOf(Subschema schema, int index) =>
        index < schema.PrefixItems.Length ? schema.PrefixItems[index] : schema.Items;

    public JsonValueSet With(params Subschema?[] schemas) => Copy().Add(schemas, []);

    public JsonValueSet Without(Subschema excluded) => Copy().Add([], [excluded]);

    public JsonValueSet Only(JsonTypes types)
    {
        var copy = Copy();
        copy.Types &= types;
        return copy;
    }

    /// <summary>Sets that together hold all the values: one for each branch of the first open choice.</summary>
    public IEnumerable<JsonValueSet> Cases()
    {
        var (schema, keyword) = Open[0];
        return keyword switch
        {
            Keyword.AnyOf => schema.AnyOf.Select(branch => Case([branch], [])),
            Keyword.OneOf => schema.OneOf.Select((branch, index) => Case(
                [branch], schema.OneOf.Where((other, at) => at != index && (other.Admits & branch.Admits) != 0))),
            _ => [Case([schema.If, schema.Then], []), Case([schema.Else], [schema.If!])],
        };

        JsonValueSet Case(IEnumerable<Subschema?> matched, IEnumerable<Subschema> excluded)
        {
            var copy = Copy();
            copy.Open.RemoveAt(0);
            _findings.Spend(schema.OneOf.Length / 16);
            return copy.Add(matched, excluded);
        }
    }

    /// <summary>All the values, if they are few enough to list.</summary>
    public IEnumerable<JsonElement>? Values() =>
        Schemas.FirstOrDefault(schema => schema.Values is not null)?.Values!.Values.Where(value =>
            (Subschema.TypeOf(value) & Types) != 0 && Schemas.All(schema => Accepts(schema, value)) &&
            !Excluded.Any(schema => Accepts(schema, value)));

    public bool Accepts(Subschema schema, JsonElement value) =>
        JsonValidator.Check(schema, value, ref _findings.Budget) is null;

    public CountRange Count(Func<Subschema, CountRange> keyword) =>
        Schemas.Aggregate(CountRange.Any, (range, schema) => range.Intersect(keyword(schema)));

    public bool Requires(string name)
    {
        _findings.Spend(Schemas.Count + (name.Length / 64));
        return Schemas.Any(schema => schema.Required?.Contains(name) == true);
    }

    public JsonValueSet Property(string name) => Of(_findings, Schemas.SelectMany(schema =>
        schema.UnevaluatedProperties is { } rest && !Applied(schema, always: false, _findings).Any(inner =>
            OwnSchemasOf(inner, name, _findings).Count > 0 ||
            (inner != schema && inner.UnevaluatedProperties is not null))
            ? [rest]
            : OwnSchemasOf(schema, name, _findings)));

    public JsonValueSet Item(int index) => Of(_findings, Schemas.Select(schema =>
        schema.UnevaluatedItems is { } rest && !Applied(schema, always: false, _findings).Any(inner =>
            (OwnSchemaOf(inner, index) ?? inner.Contains) is not null ||
            (inner != schema && inner.UnevaluatedItems is not null))
            ? rest
            : OwnSchemaOf(schema, index)));

    private JsonValueSet Copy()
    {
        _findings.Spend(8 + Schemas.Count + Excluded.Count + Open.Count);
        return new JsonValueSet(_findings)
        {
            Types = Types,
            Schemas = [.. Schemas],
            Excluded = [.. Excluded],
            Open = [.. Open],
        };
    }

    private JsonValueSet Add(IEnumerable<Subschema?> schemas, IEnumerable<Subschema> excluded)
    {
        _findings.Spend(8 + Schemas.Count);
        Excluded.UnionWith(excluded);
        _findings.Spend(Excluded.Count);
        for (var pending = new Stack<Subschema?>(schemas); pending.TryPop(out var schema);)
        {
            _findings.Spend();
            if (schema is null || !Schemas.Add(schema))
            {
                continue;
            }

            Types &= schema.Admits;
            Array.ForEach(schema.AllOf, pending.Push);
            if (schema.Not is not null)
            {
                Excluded.Add(schema.Not);
            }

            AddChoice(schema, Keyword.AnyOf, schema.AnyOf.Length > 0);
            AddChoice(schema, Keyword.OneOf, schema.OneOf.Length > 0);
            AddChoice(schema, Keyword.If, schema.If is not null);
        }

        Types = Schemas.Overlaps(Excluded) ? JsonTypes.None : Types;
        return this;
    }

    private void AddChoice(Subschema schema, Keyword keyword, bool present)
    {
        if (present)
        {
            Open.Add(new Choice(schema, keyword));
        }
    }

    private enum Keyword
    {
        AnyOf,
        OneOf,
        If,
    }

    private readonly record struct Choice(Subschema Schema, Keyword Keyword);

    // One call of EqualityComparer.Create would add two types per reference type to the native executable.
    private sealed class ContentComparer : IEqualityComparer<JsonValueSet>
    {
        public bool Equals(JsonValueSet? a, JsonValueSet? b) =>
            a!.Types == b!.Types && a.Schemas.SetEquals(b.Schemas) && a.Excluded.SetEquals(b.Excluded) &&
            a.Open.SequenceEqual(b.Open);

        public int GetHashCode(JsonValueSet set) =>
            set.Schemas.Concat(set.Excluded).Aggregate((int)set.Types, (hash, each) => hash + each.GetHashCode());
    }
}
