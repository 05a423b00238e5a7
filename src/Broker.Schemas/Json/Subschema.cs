using System.Text.Json;

namespace Broker.Schemas;

[Flags]
internal enum JsonTypes
{
    None = 0,
    Null = 1,
    Boolean = 2,
    Integer = 4,
    Fraction = 8,
    String = 16,
    Array = 32,
    Object = 64,
    Number = Integer | Fraction,
    All = 127,
}

/// <summary>A number in a schema, with its spelling for messages.</summary>
internal sealed record JsonBound(JsonNumber Value, string Text, bool IsExclusive = false)
{
    /// <summary>Whether a number is within this minimum (direction 1) or maximum (-1).</summary>
    public bool Admits(JsonNumber number, int direction) =>
        direction * number.CompareTo(Value) >= (IsExclusive ? 1 : 0);

    /// <summary>Whether every number within <paramref name="other"/> is within this bound.</summary>
    public bool Covers(JsonBound other, int direction) =>
        Admits(other.Value, direction) || (other.IsExclusive && other.Value.CompareTo(Value) == 0);
}

/// <summary>The lowest and highest count of characters, items or properties.</summary>
internal readonly record struct CountRange(int Min, int Max)
{
    public static CountRange Any => new(0, int.MaxValue);

    public bool Contains(int count) => count >= Min && count <= Max;

    public CountRange Intersect(CountRange other) => new(Math.Max(Min, other.Min), Math.Min(Max, other.Max));

    public override string ToString() => Max == int.MaxValue ? (Min == 0 ? "any number of" : $"at least {Min}")
        : Min == 0 ? $"at most {Max}" : Min == Max ? $"exactly {Min}" : $"{Min} to {Max}";
}

/// <summary>
/// The assertions of one JSON schema object, in one form for all drafts. References and dependencies are entries of
/// <see cref="AllOf"/>. Only the compiler changes it.
/// </summary>
internal sealed class Subschema
{
    public JsonTypes Types { get; set; } = JsonTypes.All;

    /// <summary>No valid value has another type. Unlike <see cref="Types"/>, it includes nested schemas.</summary>
    public JsonTypes Admits { get; set; } = JsonTypes.All;

    /// <summary>The values of enum or const, by their <see cref="JsonKey"/>.</summary>
    public Dictionary<string, JsonElement>? Values { get; set; }

    public bool HasDefault { get; set; }

    public JsonBound? Minimum { get; set; }

    public JsonBound? Maximum { get; set; }

    public JsonBound? MultipleOf { get; set; }

    public CountRange Length { get; set; } = CountRange.Any;

    public JsonPattern? Pattern { get; set; }

    public Subschema[] PrefixItems { get; set; } = [];

    /// <summary>For the items after <see cref="PrefixItems"/>.</summary>
    public Subschema? Items { get; set; }

    public CountRange ItemCount { get; set; } = CountRange.Any;

    public bool UniqueItems { get; set; }

    public Subschema? Contains { get; set; }

    public CountRange ContainsCount { get; set; } = CountRange.Any;

    /// <summary>Since 2020-12, items that match <see cref="Contains"/> count as evaluated.</summary>
    public bool ContainsEvaluates { get; set; }

    public Subschema? UnevaluatedItems { get; set; }

    public Dictionary<string, Subschema>? Properties { get; set; }

    public (JsonPattern Pattern, Subschema Schema)[] PatternProperties { get; set; } = [];

    public Subschema? AdditionalProperties { get; set; }

    public HashSet<string>? Required { get; set; }

    public Subschema? PropertyNames { get; set; }

    public CountRange PropertyCount { get; set; } = CountRange.Any;

    public Subschema? UnevaluatedProperties { get; set; }

    public Subschema[] AllOf { get; set; } = [];

    public Subschema[] AnyOf { get; set; } = [];

    public Subschema[] OneOf { get; set; } = [];

    public Subschema? Not { get; set; }

    public Subschema? If { get; set; }

    public Subschema? Then { get; set; }

    public Subschema? Else { get; set; }

    /// <summary>The schemas that apply to the same value as this one.</summary>
    public IEnumerable<Subschema> InPlace =>
        [.. AllOf, .. AnyOf, .. OneOf, .. new[] { Not, If, Then, Else }.OfType<Subschema>()];

    public static JsonTypes TypeOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => JsonTypes.Object,
        JsonValueKind.Array => JsonTypes.Array,
        JsonValueKind.String => JsonTypes.String,
        JsonValueKind.Number => value.TryGetInt64(out _) || JsonNumber.Of(value).IsInteger
            ? JsonTypes.Integer
            : JsonTypes.Fraction,
        JsonValueKind.Null => JsonTypes.Null,
        _ => JsonTypes.Boolean,
    };

    public static IEnumerable<JsonTypes> Each(JsonTypes types) =>
        Enumerable.Range(0, 7).Select(bit => (JsonTypes)(1 << bit)).Where(type => (types & type) != 0);

    public static string Describe(JsonTypes types) => types == JsonTypes.None ? "nothing" : string.Join(
        " or ",
        Each((types & JsonTypes.Fraction) != 0 ? types & ~JsonTypes.Integer : types)
            .Select(type => type == JsonTypes.Fraction ? "number" : type.ToString().ToLowerInvariant()));
}
