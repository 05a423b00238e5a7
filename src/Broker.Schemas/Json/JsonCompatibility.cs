using System.Text.Json;

namespace Broker.Schemas;

/// <summary>
/// Proves that a reader's schema accepts every value of a writer's. What it cannot prove, it reports as incompatible.
/// A comparison that is reached again counts as true: it is then about a smaller value, because the compiler refuses
/// schemas that refer to themselves for the same value.
/// </summary>
internal sealed class JsonCompatibility(Findings findings)
{
    private const int MaxDepth = 400;

    private readonly JsonEquivalence _equivalence = new(findings);

    /// <summary>A failed comparison has its first finding. One in progress or successful has null.</summary>
    private readonly Dictionary<Subschema, Dictionary<JsonValueSet, (FieldPath Path, string Reason)?>> _results = [];

    /// <summary>Successes in order. Those after a comparison that fails may rest on it, and are forgotten.</summary>
    private readonly Stack<(Subschema Reader, JsonValueSet Writer)> _assumed = new();
    private int _depth;

    public bool Includes(Subschema reader, Subschema writer, FieldPath path) =>
        Includes(reader, JsonValueSet.Of(findings, [writer]), path);

    /// <summary>False exactly if it added findings.</summary>
    public bool Includes(Subschema reader, JsonValueSet writer, FieldPath path)
    {
        findings.Spend(1 + writer.Schemas.Count + writer.Excluded.Count);
        if (writer.Types == JsonTypes.None || writer.Schemas.Any(schema => _equivalence.Same(reader, schema)))
        {
            return true;
        }

        _results.TryAdd(reader, new(JsonValueSet.ByContent));
        var results = _results[reader];
        if (results.TryGetValue(writer, out var known))
        {
            if (known is { } failure)
            {
                findings.Add(failure.Path, failure.Reason);
            }

            return known is null;
        }

        var (count, assumed) = (findings.Count, _assumed.Count);
        results[writer] = null;
        _assumed.Push((reader, writer));
        Enter();
        Compare(reader, writer, path);
        _depth--;
        if (findings.Count == count)
        {
            return true;
        }

        while (_assumed.Count > assumed && _assumed.TryPop(out var success))
        {
            _results[success.Reader].Remove(success.Writer);
        }

        results[writer] = findings[count];
        return false;
    }

    /// <summary>Like Includes, but it leaves no findings.</summary>
    public bool Proves(Subschema reader, JsonValueSet writer, FieldPath path)
    {
        int count = findings.Count;
        bool proved = Includes(reader, writer, path);
        findings.Truncate(count);
        return proved;
    }

    private void Enter()
    {
        if (!Nesting.Allows(++_depth, MaxDepth))
        {
            throw Fault.TooDeep().ToException();
        }
    }

    private void Compare(Subschema reader, JsonValueSet writer, FieldPath path)
    {
        if (writer.Values() is { } values)
        {
            string refused = Excerpt.List(
                values.Where(value => !writer.Accepts(reader, value)).Select(value => Excerpt.Of(value)));
            if (refused.Length > 0)
            {
                findings.Add(path, $"the reader rejects the writer's values {refused}. Allow them in the reader.");
            }

            return;
        }

        int count = findings.Count;
        CompareKeywords(reader, writer, path);
        if (findings.Count > count && writer.HasCases)
        {
            // Cases multiply, so they are only a second attempt.
            findings.Truncate(count);
            foreach (var each in writer.Cases().TakeWhile(_ => findings.Count == count))
            {
                Includes(reader, each, path);
            }
        }
    }

    private void CompareKeywords(Subschema reader, JsonValueSet writer, FieldPath path)
    {
        if ((writer.Types & ~reader.Admits) is not JsonTypes.None and var extra)
        {
            findings.Add(
                path,
                $"the writer allows {Subschema.Describe(extra)}, and the reader only " +
                $"{Subschema.Describe(reader.Admits)}. Keep the type, or allow both.");
            return;
        }

        if (reader.Values is { } values && !ListsEveryValue(values, writer.Types))
        {
            findings.Add(path, "the reader lists its values, and the writer allows others. Remove enum or const.");
            return;
        }

        new JsonKeywordRules(this, findings, reader, writer, path).Compare();
        Array.ForEach(reader.AllOf, inner => Includes(inner, writer, path));
        CompareAlternatives(reader.AnyOf, writer, path, exclusive: false);
        CompareAlternatives(reader.OneOf, writer, path, exclusive: true);
        if (reader.Not is not null && !Excludes(writer, reader.Not, path))
        {
            findings.Add(path, "the writer may allow values that the reader's \"not\" rejects. Remove or narrow it.");
        }

        if (reader.If is not null)
        {
            CompareCondition(reader, reader.If, writer, path);
        }
    }

    private static bool ListsEveryValue(Dictionary<string, JsonElement> values, JsonTypes types) =>
        Subschema.Each(types).All(type => type is JsonTypes.Null or JsonTypes.Boolean &&
            values.Values.Count(value => Subschema.TypeOf(value) == type) == (type == JsonTypes.Null ? 1 : 2));

    private void CompareCondition(Subschema reader, Subschema condition, JsonValueSet writer, FieldPath path)
    {
        // A writer with the same condition takes the same branch.
        var twin = writer.Schemas.FirstOrDefault(each => each.If is not null && _equivalence.Same(condition, each.If));
        if (reader.Then is not null && !Excludes(writer, condition, path))
        {
            Includes(reader.Then, writer.With(twin?.If ?? condition, twin?.Then), path);
        }

        if (reader.Else is not null && !Proves(condition, writer, path))
        {
            Includes(reader.Else, writer.With(twin?.Else).Without(twin?.If ?? condition), path);
        }
    }

    private void CompareAlternatives(Subschema[] branches, JsonValueSet writer, FieldPath path, bool exclusive)
    {
        string keyword = exclusive ? "oneOf" : "anyOf";
        foreach (var type in Subschema.Each(branches.Length == 0 ? JsonTypes.None : writer.Types))
        {
            findings.Spend(branches.Length / 8);
            var values = writer.Only(type);
            var candidates = Array.FindAll(branches, branch => (branch.Admits & type) != 0);
            if (candidates.Length > 1)
            {
                candidates = Array.FindAll(candidates, branch => !Contradicts(values, branch));
            }

            if (candidates.Length == 1)
            {
                Includes(candidates[0], values, path);
                continue;
            }

            int match = Array.FindIndex(candidates, branch => Proves(branch, values, path));
            if (match < 0)
            {
                findings.Add(
                    path,
                    $"no schema under the reader's \"{keyword}\" accepts every {Subschema.Describe(type)} that the " +
                    "writer allows. Keep each of the writer's alternatives.");
            }
            else if (exclusive && !candidates.Where((_, at) => at != match).All(each => Excludes(values, each, path)))
            {
                findings.Add(
                    path,
                    "a value of the writer may match several schemas under the reader's \"oneOf\". Use \"anyOf\", " +
                    "or give each alternative a required property with its own constant.");
            }
        }
    }

    /// <summary>Whether no value of the writer matches the schema.</summary>
    private bool Excludes(JsonValueSet writer, Subschema schema, FieldPath path) =>
        Contradicts(writer, schema) || writer.Excluded.Any(excluded => _equivalence.Same(excluded, schema)) ||
        writer.Excluded.Any(excluded => Proves(excluded, JsonValueSet.Of(findings, [schema], writer.Types), path));

    private bool Contradicts(JsonValueSet writer, Subschema schema) =>
        IsEmpty(JsonValueSet.Of(findings, writer.Schemas.Append(schema), writer.Types), levels: 2);

    /// <summary>Finds the usual contradictions: types, ranges, and required properties without a value.</summary>
    private bool IsEmpty(JsonValueSet set, int levels) => set.Values() is { } values
        ? !values.Any()
        : Subschema.Each(set.Types).All(type => type switch
        {
            JsonTypes.Integer or JsonTypes.Fraction => set.Schemas.Any(low => low.Minimum is { } min &&
                set.Schemas.Any(high =>
                {
                    findings.Spend();
                    return high.Maximum is { } max && !(min.Admits(max.Value, 1) && max.Admits(min.Value, -1));
                })),
            JsonTypes.String => set.Count(schema => schema.Length) is var length && length.Min > length.Max,
            JsonTypes.Array => set.Count(schema => schema.ItemCount) is var items && items.Min > items.Max,
            JsonTypes.Object => levels > 0 && set.Schemas.SelectMany(schema => schema.Required ?? [])
                .Any(name => IsEmpty(set.Property(name), levels - 1)),
            _ => false,
        });
}
