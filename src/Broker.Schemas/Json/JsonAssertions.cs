using System.Text.Json;

namespace Broker.Schemas;

/// <summary>Reads the keywords that have no subschemas. Unknown keywords and "format" assert nothing.</summary>
internal sealed class JsonAssertions(Definitions definitions)
{
    private readonly Dictionary<string, JsonPattern> _patterns = [];
    private long _patternCost;

    public static SchemaException Invalid(SchemaJson json, string keyword, JsonElement value, string expected) =>
        json.Error(value, $"\"{Excerpt.Of(keyword)}\" is {Excerpt.Of(value)}. Make it {expected}.");

    public void Read(Subschema schema, JsonElement parent, string keyword, JsonElement value, JsonSchemaResource scope)
    {
        var json = scope.Json;
        switch (keyword)
        {
            case "type":
                schema.Types = value.ValueKind == JsonValueKind.Array
                    ? value.EnumerateArray().Aggregate(JsonTypes.None, (all, name) => all | TypeNamed(json, name))
                    : TypeNamed(json, value);
                break;
            case "default":
                schema.HasDefault = true;
                break;
            case "enum":
                var values = value.ValueKind == JsonValueKind.Array ? value : throw Expected("an array of values");
                Restrict(schema, Retain(values).EnumerateArray());
                break;
            case "const" when scope.Draft >= JsonDraft.Draft6:
                Restrict(schema, [Retain(value)]);
                break;
            case "exclusiveMinimum" or "exclusiveMaximum" when IsBoolean(value):
                break;
            case "minimum" or "exclusiveMinimum":
                schema.Minimum = Tighter(schema.Minimum, Bound("exclusiveMinimum"), 1);
                break;
            case "maximum" or "exclusiveMaximum":
                schema.Maximum = Tighter(schema.Maximum, Bound("exclusiveMaximum"), -1);
                break;
            case "multipleOf":
                schema.MultipleOf = Bound("") is { Value.Sign: > 0 } step ? step : throw Expected("a positive number");
                break;
            case "minLength" or "maxLength":
                schema.Length = Limit(schema.Length);
                break;
            case "minItems" or "maxItems":
                schema.ItemCount = Limit(schema.ItemCount);
                break;
            case "minProperties" or "maxProperties":
                schema.PropertyCount = Limit(schema.PropertyCount);
                break;
            case "minContains" or "maxContains" when scope.Draft >= JsonDraft.Draft2019:
                schema.ContainsCount = Limit(schema.ContainsCount);
                break;
            case "uniqueItems":
                schema.UniqueItems = IsBoolean(value) ? value.GetBoolean() : throw Expected("true or false");
                break;
            case "pattern":
                schema.Pattern = value.ValueKind == JsonValueKind.String
                    ? Pattern(json, value, value.GetString()!)
                    : throw Expected("a string");
                break;
            case "required":
                schema.Required = Names(json, keyword, value);
                break;
        }

        SchemaException Expected(string expected) => Invalid(json, keyword, value, expected);

        // Draft 4 makes a bound exclusive with a flag beside it.
        JsonBound Bound(string exclusive) => new(
            value.ValueKind == JsonValueKind.Number ? JsonNumber.Of(value) : throw Expected("a number"),
            Excerpt.Of(value),
            keyword == exclusive || (exclusive.Length > 0 && parent.TryGetProperty(exclusive, out var flag) &&
                flag.ValueKind == JsonValueKind.True));

        CountRange Limit(CountRange range)
        {
            var number = value.ValueKind == JsonValueKind.Number ? JsonNumber.Of(value) : default(JsonNumber?);
            int count = number is not { IsInteger: true, Sign: >= 0 } whole ? throw Expected("a count of 0 or more")
                : whole.TryScale(0, out var exact) && exact < int.MaxValue ? (int)exact : int.MaxValue;
            return keyword.StartsWith("min", StringComparison.Ordinal)
                ? range with { Min = count }
                : range with { Max = count };
        }
    }

    public HashSet<string> Names(SchemaJson json, string keyword, JsonElement value)
    {
        if (value.ValueKind != JsonValueKind.Array ||
            value.EnumerateArray().Any(name => name.ValueKind != JsonValueKind.String))
        {
            throw Invalid(json, keyword, value, "an array of property names, in the schema of the object");
        }

        var names = new HashSet<string>();
        definitions.Bytes += 200;
        foreach (string name in value.EnumerateArray().Select(name => name.GetString()!))
        {
            definitions.Add(64 + (2 * name.Length));
            names.Add(name);
        }

        return names;
    }

    public JsonPattern Pattern(SchemaJson json, JsonElement at, string source)
    {
        if (_patterns.TryGetValue(source, out var pattern))
        {
            return pattern;
        }

        if (_patterns.Count == SchemaLimits.MaxPatterns)
        {
            throw json.Error(at, $"the schema has more than {SchemaLimits.MaxPatterns:N0} patterns. Use fewer.");
        }

        try
        {
            pattern = _patterns[source] = new JsonPattern(source);
        }
        catch (ArgumentException exception)
        {
            string cause = exception is System.Text.RegularExpressions.RegexParseException parsing
                ? parsing.Error.ToString()
                : exception.Message;
            throw json.Error(
                at,
                $"the pattern '{Excerpt.Of(source)}' is not usable: {cause}. Write a simpler ECMAScript expression.");
        }

        if ((_patternCost += pattern.Cost) > JsonPattern.MaxSchemaCost)
        {
            throw json.Error(at, "the schema's patterns are too complex together. Use fewer or simpler ones.");
        }

        definitions.Add(pattern.EstimatedBytes);
        return pattern;
    }

    private static bool IsBoolean(JsonElement value) => value.ValueKind is JsonValueKind.True or JsonValueKind.False;

    private static JsonTypes TypeNamed(SchemaJson json, JsonElement name) =>
        (name.ValueKind == JsonValueKind.String ? name.GetString() : null) switch
        {
            "null" => JsonTypes.Null,
            "boolean" => JsonTypes.Boolean,
            "integer" => JsonTypes.Integer,
            "number" => JsonTypes.Number,
            "string" => JsonTypes.String,
            "array" => JsonTypes.Array,
            "object" => JsonTypes.Object,
            _ => throw json.Error(
                name,
                $"{Excerpt.Of(name)} is not a JSON Schema type. Use object, array, string, number, integer, " +
                "boolean or null, in quotes."),
        };

    private JsonBound Tighter(JsonBound? current, JsonBound next, int direction)
    {
        definitions.Bytes += 160;
        return current is not null && next.Covers(current, direction) ? current : next;
    }

    private JsonElement Retain(JsonElement value)
    {
        definitions.Bytes += 200 + SchemaJson.BytesOfClone(value);
        return value.Clone();
    }

    private void Restrict(Subschema schema, IEnumerable<JsonElement> values)
    {
        var allowed = new Dictionary<string, JsonElement>();
        foreach (var value in values)
        {
            string key = JsonKey.Of(value);
            definitions.Add(96 + (2 * key.Length));
            if (schema.Values?.ContainsKey(key) != false)
            {
                allowed[key] = value;
            }
        }

        schema.Values = allowed;
    }
}
