using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace Broker.Schemas;

/// <summary>
/// Evaluates a JSON value. A limit throws a PayloadException instead of returning a fault, which "not" would turn into
/// success. The parameter "seen" marks evaluated items or properties, and is null unless an "unevaluated" keyword asks.
/// </summary>
internal ref struct JsonValidator
{
    private const int MaxDepth = 1_000;
    private const int ScratchLength = 128;

    private ref WorkBudget _budget;
    private Span<char> _scratch;
    private int _depth;

    /// <summary><see cref="Fault.Silent"/> while trying an alternative, whose fault nobody will read.</summary>
    private Fault? _silent;

    public static Fault? Check(Subschema schema, JsonElement value, ref WorkBudget budget)
    {
        var validator = new JsonValidator(ref budget, stackalloc char[ScratchLength]);
        return validator.Evaluate(schema, value, null);
    }

    private JsonValidator(ref WorkBudget budget, Span<char> scratch)
    {
        _budget = ref budget;
        _scratch = scratch;
    }

    private Fault? Evaluate(Subschema schema, JsonElement value, bool[]? seen)
    {
        Spend(value.ValueKind == JsonValueKind.Number ? 1 + (JsonMarshal.GetRawUtf8Value(value).Length / 8) : 1);
        var type = Subschema.TypeOf(value);
        if ((schema.Admits & type) == 0 && schema.Values is null)
        {
            return _silent ?? (schema.Admits == JsonTypes.None
                ? new Fault("the schema does not allow this property or item. Remove it, or add it to the schema.")
                : Fault.Expected(Subschema.Describe(schema.Admits), value));
        }

        if (!Nesting.Allows(++_depth, MaxDepth))
        {
            throw Fault.TooDeep().ToException();
        }

        var rest = type == JsonTypes.Object ? schema.UnevaluatedProperties
            : type == JsonTypes.Array ? schema.UnevaluatedItems : null;
        bool[]? own = rest is null
            ? seen
            : Marks(type == JsonTypes.Object ? value.GetPropertyCount() : value.GetArrayLength());
        var fault = (schema.Values is null ? null : Listed(schema, value, type)) ?? type switch
        {
            JsonTypes.Object => Object(schema, value, own),
            JsonTypes.Array => Array(schema, value, own),
            JsonTypes.String => String(schema, value),
            JsonTypes.Integer or JsonTypes.Fraction => Number(schema, value),
            _ => null,
        };
        fault ??= InPlace(schema, value, type, own) ?? (rest is null ? null : Unevaluated(rest, value, own!, seen));
        _depth--;
        return fault;
    }

    private Fault? Listed(Subschema schema, JsonElement value, JsonTypes type)
    {
        bool listed = (schema.Admits & type) != 0 && (type == JsonTypes.String
            ? schema.Values!.GetAlternateLookup<ReadOnlySpan<char>>().ContainsKey(TextOf(value))
            : schema.Values!.ContainsKey(KeyOf(value)));
        return listed ? null : _silent ?? Fault.Expected(
            $"one of {Excerpt.List(schema.Values!.Values.Select(allowed => Excerpt.Of(allowed)))}", value);
    }

    private readonly Fault? Number(Subschema schema, JsonElement value)
    {
        if ((schema.Minimum ?? schema.Maximum ?? schema.MultipleOf) is null)
        {
            return null;
        }

        Spend(4);
        var number = JsonNumber.Of(value);
        return schema.Minimum is { } min && !min.Admits(number, 1)
            ? _silent ?? Fault.Expected($"{(min.IsExclusive ? "more than" : "at least")} {min.Text}", value)
            : schema.Maximum is { } max && !max.Admits(number, -1)
            ? _silent ?? Fault.Expected($"{(max.IsExclusive ? "less than" : "at most")} {max.Text}", value)
            : schema.MultipleOf is { } step && !number.IsMultipleOf(step.Value)
            ? _silent ?? Fault.Expected($"a multiple of {step.Text}", value)
            : null;
    }

    private readonly Fault? String(Subschema schema, JsonElement value)
    {
        if (schema.Pattern is null && schema.Length == CountRange.Any)
        {
            return null;
        }

        var text = TextOf(value);
        int length = text.Length;
        for (int at = text.IndexOfAnyInRange('\uD800', '\uDBFF'); at >= 0 && at < text.Length; at++)
        {
            length -= char.IsHighSurrogate(text[at]) ? 1 : 0;
        }

        return !schema.Length.Contains(length)
            ? _silent ?? new Fault($"expected {schema.Length} characters, but found {length}.")
            : schema.Pattern is { } pattern && !pattern.IsMatch(text, ref _budget)
            ? _silent ?? Fault.Expected($"a string that matches '{Excerpt.Of(pattern.Source)}'", value)
            : null;
    }

    private Fault? Array(Subschema schema, JsonElement value, bool[]? seen)
    {
        if (!schema.ItemCount.Contains(value.GetArrayLength()))
        {
            return _silent ?? new Fault($"expected {schema.ItemCount} items, but found {value.GetArrayLength()}.");
        }

        if (schema is { Items: null, PrefixItems: [], Contains: null, UniqueItems: false })
        {
            return null;
        }

        int index = 0, contained = 0;
        HashSet<string>? keys = schema.UniqueItems && MayHaveDuplicates(value) ? [] : null;
        foreach (var item in value.EnumerateArray())
        {
            Spend(1);
            var own = index < schema.PrefixItems.Length ? schema.PrefixItems[index] : schema.Items;
            if (own is not null && Evaluate(own, item, null) is { } fault)
            {
                return fault.At(index);
            }

            if (keys?.Add(KeyOf(item)) == false)
            {
                return _silent ?? new Fault("the items must be unique, but this equals an earlier one.").At(index);
            }

            bool matches = schema.Contains is not null && Matches(schema.Contains, item, null);
            contained += matches ? 1 : 0;
            Mark(seen, index++, own is not null || (matches && schema.ContainsEvaluates));
        }

        return schema.Contains is null || schema.ContainsCount.Contains(contained) ? null : _silent ?? new Fault(
            $"expected {schema.ContainsCount} items that match \"contains\", but found {contained}.");
    }

    /// <summary>Distinct hashes prove that items are unique without building their keys.</summary>
    private readonly bool MayHaveDuplicates(JsonElement array)
    {
        long[] hashes = ArrayPool<long>.Shared.Rent(array.GetArrayLength());
        int count = 0;
        foreach (var item in array.EnumerateArray())
        {
            hashes[count++] = HashOf(item);
        }

        hashes.AsSpan(0, count).Sort();
        bool repeated = false;
        for (int i = 1; i < count; i++)
        {
            repeated |= hashes[i] == hashes[i - 1];
        }

        ArrayPool<long>.Shared.Return(hashes);
        return repeated;
    }

    private readonly long HashOf(JsonElement value)
    {
        Spend(2);
        long hash = (long)value.ValueKind;
        switch (value.ValueKind)
        {
            case JsonValueKind.String:
                return string.GetHashCode(TextOf(value));
            case JsonValueKind.Number:
                Spend(JsonMarshal.GetRawUtf8Value(value).Length / 8);
                return JsonNumber.Of(value).GetHashCode();
            case JsonValueKind.Array:
                foreach (var item in value.EnumerateArray())
                {
                    hash = (hash * 31) + HashOf(item);
                }

                break;
            case JsonValueKind.Object:
                foreach (var property in value.EnumerateObject())
                {
                    hash += HashCode.Combine(string.GetHashCode(NameOf(property)), HashOf(property.Value));
                }

                break;
        }

        return hash;
    }

    private Fault? Object(Subschema schema, JsonElement value, bool[]? seen)
    {
        if (!schema.PropertyCount.Contains(value.GetPropertyCount()))
        {
            return _silent ??
                new Fault($"expected {schema.PropertyCount} properties, but found {value.GetPropertyCount()}.");
        }

        if (schema is { Properties: null, Required: null, PatternProperties: [] }
            and { AdditionalProperties: null, PropertyNames: null })
        {
            return null;
        }

        // No key appears twice, so counting the required ones is enough.
        int index = 0, required = 0;
        foreach (var property in value.EnumerateObject())
        {
            var name = NameOf(property);
            required += schema.Required?.GetAlternateLookup<ReadOnlySpan<char>>().Contains(name) == true ? 1 : 0;
            Subschema? declared = null;
            schema.Properties?.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out declared);
            if (Property(schema, property, declared, out bool evaluated) is { } fault)
            {
                return _silent ?? fault.In(property.Name);
            }

            Mark(seen, index++, evaluated);
        }

        return required == (schema.Required?.Count ?? 0) ? null : _silent ?? Missing(schema.Required!, value);
    }

    private static Fault Missing(HashSet<string> required, JsonElement value) =>
        new Fault("the required property is missing. Add it.")
            .In(required.Except(value.EnumerateObject().Select(property => property.Name)).First());

    private Fault? Property(Subschema schema, JsonProperty property, Subschema? declared, out bool evaluated)
    {
        evaluated = declared is not null;
        var fault = declared is null ? null : Evaluate(declared, property.Value, null);
        foreach (var (pattern, matched) in schema.PatternProperties)
        {
            if (fault is null && pattern.IsMatch(NameOf(property), ref _budget))
            {
                evaluated = true;
                fault = Evaluate(matched, property.Value, null);
            }
        }

        if (!evaluated && schema.AdditionalProperties is { } additional)
        {
            evaluated = true;
            fault = Evaluate(additional, property.Value, null);
        }

        if (fault is null && schema.PropertyNames is { } names)
        {
            Spend(8);
            byte[] quoted = [(byte)'"', .. JsonMarshal.GetRawUtf8PropertyName(property), (byte)'"'];
            using var name = JsonDocument.Parse(quoted);
            fault = Evaluate(names, name.RootElement, null);
        }

        return fault;
    }

    private Fault? InPlace(Subschema schema, JsonElement value, JsonTypes type, bool[]? seen)
    {
        foreach (var inner in schema.AllOf)
        {
            if (Evaluate(inner, value, seen) is { } fault)
            {
                return fault;
            }
        }

        if (schema.Not is not null && Matches(schema.Not, value, null))
        {
            return _silent ?? new Fault("the value matches the schema under \"not\".");
        }

        var branch = schema.If is null ? null : Matches(schema.If, value, seen) ? schema.Then : schema.Else;
        return (branch is null ? null : Evaluate(branch, value, seen)) ??
            (schema.AnyOf.Length == 0 ? null : Alternatives(schema.AnyOf, value, type, seen, exclusive: false)) ??
            (schema.OneOf.Length == 0 ? null : Alternatives(schema.OneOf, value, type, seen, exclusive: true));
    }

    private Fault? Alternatives(Subschema[] branches, JsonElement value, JsonTypes type, bool[]? seen, bool exclusive)
    {
        Spend(branches.Length / 16);
        Subschema? last = null;
        int candidates = 0, matched = 0;
        foreach (var branch in branches)
        {
            (last, candidates) = (branch.Admits & type) == 0 ? (last, candidates) : (branch, candidates + 1);
        }

        // Usually one branch has the value's type, and its fault names the field.
        if (candidates == 1)
        {
            return Evaluate(last!, value, seen);
        }

        foreach (var branch in branches)
        {
            matched += (branch.Admits & type) != 0 && Matches(branch, value, seen) ? 1 : 0;
            if (exclusive ? matched > 1 : matched > 0 && seen is null)
            {
                break;
            }
        }

        return matched == 1 || (matched > 1 && !exclusive) ? null : _silent ?? new Fault(
            $"the value matches {(matched == 0 ? "none" : "more than one")} of the {branches.Length} schemas " +
            $"under \"{(exclusive ? "oneOf" : "anyOf")}\".");
    }

    private Fault? Unevaluated(Subschema rest, JsonElement value, bool[] own, bool[]? seen)
    {
        int index = 0;
        if (value.ValueKind == JsonValueKind.Object)
        {
            foreach (var property in value.EnumerateObject())
            {
                if (!own[index++] && Evaluate(rest, property.Value, null) is { } fault)
                {
                    return _silent ?? fault.In(property.Name);
                }
            }
        }
        else
        {
            foreach (var item in value.EnumerateArray())
            {
                if (!own[index++] && Evaluate(rest, item, null) is { } fault)
                {
                    return fault.At(index - 1);
                }
            }
        }

        seen.AsSpan().Fill(true);
        return null;
    }

    /// <summary>Tries a schema. What it evaluated counts only if it matches.</summary>
    private bool Matches(Subschema schema, JsonElement value, bool[]? seen)
    {
        bool[]? tentative = seen is null ? null : Marks(seen.Length);
        var outer = _silent;
        _silent = Fault.Silent;
        bool matches = Evaluate(schema, value, tentative) is null;
        _silent = outer;
        for (int i = 0; matches && i < tentative?.Length; i++)
        {
            Mark(seen, i, tentative[i]);
        }

        return matches;
    }

    private static void Mark(bool[]? seen, int index, bool evaluated)
    {
        if (seen is not null && evaluated)
        {
            seen[index] = true;
        }
    }

    private readonly bool[] Marks(int count)
    {
        Spend(1 + (count / 4));
        return new bool[count];
    }

    private readonly string KeyOf(JsonElement value)
    {
        int length = JsonMarshal.GetRawUtf8Value(value).Length;
        Spend(4 + (value.ValueKind == JsonValueKind.String ? length / 16 : length));
        return JsonKey.Of(value);
    }

    /// <summary>The text is valid until the next call of this method or the next.</summary>
    private readonly ReadOnlySpan<char> TextOf(JsonElement value) =>
        TryDecode(JsonMarshal.GetRawUtf8Value(value)[1..^1], out int length) ? _scratch[..length] : value.GetString();

    private readonly ReadOnlySpan<char> NameOf(JsonProperty property) =>
        TryDecode(JsonMarshal.GetRawUtf8PropertyName(property), out int length) ? _scratch[..length] : property.Name;

    private readonly bool TryDecode(ReadOnlySpan<byte> raw, out int length)
    {
        Spend(1 + (raw.Length / 16));
        length = 0;
        return !raw.Contains((byte)'\\') && Encoding.UTF8.TryGetChars(raw, _scratch, out length);
    }

    private readonly void Spend(long steps)
    {
        if (!_budget.TrySpend(steps))
        {
            throw Fault.TooMuchWork().ToException();
        }
    }
}
