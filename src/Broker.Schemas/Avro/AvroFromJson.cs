using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace Broker.Schemas;

/// <summary>Encodes JSON as Avro. Defaults are JSON too, except that they never name the branch of a union.</summary>
internal sealed class AvroFromJson(WorkBudget budget)
{
    private readonly ByteWriter _output = new();
    private WorkBudget _budget = budget;
    private bool _isCheck;

    /// <exception cref="PayloadException">The value does not match the type, or exceeds a limit.</exception>
    public byte[] Encode(AvroType type, JsonElement value, bool isDefault)
    {
        (_output.Length, _isCheck) = (0, false);
        return Value(type, value, isDefault, 1) is { } fault ? throw fault.ToException() : _output.Written.ToArray();
    }

    /// <summary>Why a default does not fit its type, or null.</summary>
    /// <exception cref="PayloadException">The default exceeds a limit.</exception>
    public PayloadError? CheckDefault(AvroType type, JsonElement value)
    {
        (_output.Length, _isCheck) = (0, true);
        return Value(type, value, isDefault: true, 1)?.ToException().Error;
    }

    /// <summary>Ranks a union's branches, so that a value is converted or rounded only if no branch keeps it.</summary>
    private static int LossOf(AvroType branch, JsonElement value) => (value.ValueKind, branch.Kind) switch
    {
        (JsonValueKind.String, not AvroKind.String) when branch.Meaning is not null =>
            AvroLogicalValues.IsBinary(branch) && AvroLogicalValues.IsByteString(branch, value) ? 0 : 1,
        (JsonValueKind.Object, AvroKind.Bytes or AvroKind.Fixed) => 1,
        (JsonValueKind.Number, AvroKind.Bytes or AvroKind.Fixed) when branch.Intent is not null => 1,
        (JsonValueKind.Number, AvroKind.Double) when JsonNumber.IsRounded(value, single: false) => 1,
        (JsonValueKind.Number, AvroKind.Float) when JsonNumber.IsRounded(value, single: true) => 2,
        _ => 0,
    };

    private static bool IsNumberOrString(JsonElement value) =>
        value.ValueKind is JsonValueKind.Number or JsonValueKind.String;

    private Fault? Value(AvroType type, JsonElement value, bool isDefault, int depth)
    {
        var kind = value.ValueKind;
        bool nested = kind is JsonValueKind.Object or JsonValueKind.Array;
        Spend(nested ? 1 : 1 + (JsonMarshal.GetRawUtf8Value(value).Length / 16));
        if (nested && !Nesting.Allows(depth, SchemaLimits.MaxPayloadDepth + 1))
        {
            throw Fault.TooDeep().ToException();
        }

        switch (type.Kind)
        {
            case AvroKind.Null when kind == JsonValueKind.Null:
                return null;
            case AvroKind.Boolean when kind is JsonValueKind.True or JsonValueKind.False:
                _output.WriteVarint(kind == JsonValueKind.True ? 1u : 0u);
                return null;
            case AvroKind.Int or AvroKind.Long when kind == JsonValueKind.Number &&
                JsonNumber.Of(value).TryScale(0, out var integer) &&
                integer == (type.Kind == AvroKind.Int ? (int)integer : (long)integer):
                _output.WriteZigZag((long)integer);
                return null;
            case AvroKind.Int or AvroKind.Long when kind == JsonValueKind.String && !isDefault &&
                type.Logical is { } logical && AvroLogicalValues.ToNumber(logical, value.GetString()!) is { } time:
                _output.WriteZigZag(time);
                return null;
            case AvroKind.Float when JsonNumber.TryFloat(value, single: true, numericStrings: false, out double small):
                _output.WriteFixed32(BitConverter.SingleToUInt32Bits((float)small));
                return null;
            case AvroKind.Double when JsonNumber.TryFloat(value, single: false, numericStrings: false, out double real):
                _output.WriteFixed64(BitConverter.DoubleToUInt64Bits(real));
                return null;
            case AvroKind.String when kind == JsonValueKind.String:
                WriteString(value.GetString()!);
                return null;
            case AvroKind.Bytes or AvroKind.Fixed
                when !isDefault && AvroLogicalValues.IsBinary(type) && !AvroLogicalValues.IsByteString(type, value):
                return Logical(type, value);
            case AvroKind.Bytes or AvroKind.Fixed when kind == JsonValueKind.String:
                return isDefault && !_isCheck && type.Meaning is { IsAmount: true } && Amount.Of(value) is not null
                    ? new Fault(
                        $"the default {Excerpt.Of(value)} looks like an amount, but Avro reads it as the bytes of " +
                        "another one. Give the field a value.")
                    : Bytes(type, value);
            case AvroKind.Enum:
                if (kind != JsonValueKind.String || !type.Positions.TryGetValue(value.GetString()!, out int symbol))
                {
                    return Fault.Expected($"one of {Excerpt.List(type.Symbols)}", value);
                }

                _output.WriteZigZag(symbol);
                return null;
            case AvroKind.Record when kind == JsonValueKind.Object:
                return Record(type, value, isDefault, depth);
            case AvroKind.Array when kind == JsonValueKind.Array:
                return Items(type.Children[0], value, isDefault, depth);
            case AvroKind.Map when kind == JsonValueKind.Object:
                return Entries(type.Children[0], value, isDefault, depth);
            case AvroKind.Union:
                return Union(type, value, isDefault, depth);
            default:
                return isDefault ? Fault.Expected(type.ToString(), value) : AvroLogicalValues.Mismatch(type, value);
        }
    }

    private Fault? Bytes(AvroType type, JsonElement value)
    {
        string text = value.GetString()!;
        if (text.AsSpan().ContainsAnyExceptInRange('\0', '\u00FF'))
        {
            return Fault.Expected("bytes as characters from \\u0000 to \\u00FF", value);
        }

        if (type.Kind == AvroKind.Bytes)
        {
            _output.WriteZigZag(text.Length);
        }
        else if (text.Length != type.Size)
        {
            return Fault.Expected($"a string of {type.Size} bytes", value);
        }

        Encoding.Latin1.GetBytes(text, _output.Append(text.Length));
        return null;
    }

    private Fault? Logical(AvroType type, JsonElement value)
    {
        if (AvroLogicalValues.ToBytes(type, value) is not { } bytes ||
            (type.Kind == AvroKind.Fixed && bytes.Length > type.Size))
        {
            return AvroLogicalValues.Mismatch(type, value);
        }

        Spend(bytes.Length);
        if (type.Kind == AvroKind.Fixed)
        {
            Spend(type.Size / 16);
            _output.Append(type.Size - bytes.Length).Fill(bytes is [>= 0x80, ..] ? byte.MaxValue : byte.MinValue);
        }
        else
        {
            _output.WriteZigZag(bytes.Length);
        }

        _output.Write(bytes);
        return null;
    }

    private Fault? Record(AvroType type, JsonElement value, bool isDefault, int depth)
    {
        Spend(type.Fields.Length / 4);
        var given = new JsonElement?[type.Fields.Length];
        foreach (var property in value.EnumerateObject())
        {
            string name = NameOf(property);
            if (type.Positions.TryGetValue(name, out int position))
            {
                given[position] = property.Value;
            }
            else if (!isDefault)
            {
                return new Fault($"{type} has no such field. It has {Excerpt.List(type.Positions.Keys)}.").In(name);
            }
        }

        for (int i = 0; i < given.Length; i++)
        {
            var field = type.Fields[i];
            var fault = (given[i] ?? field.Default) is { } found
                ? Value(field.Type, found, isDefault || given[i] is null, depth + 1)
                : new Fault($"the field is missing and has no default. Add a value of type {field.Type}.");
            if (fault is not null)
            {
                return fault.In(field.Name);
            }
        }

        return null;
    }

    private Fault? Items(AvroType type, JsonElement value, bool isDefault, int depth)
    {
        WriteCount(value.GetArrayLength());
        int index = 0;
        foreach (var item in value.EnumerateArray())
        {
            if (Value(type, item, isDefault, depth + 1) is { } fault)
            {
                return fault.At(index);
            }

            index++;
        }

        _output.WriteZigZag(0);
        return null;
    }

    private Fault? Entries(AvroType type, JsonElement value, bool isDefault, int depth)
    {
        WriteCount(value.GetPropertyCount());
        foreach (var entry in value.EnumerateObject())
        {
            WriteString(NameOf(entry));
            if (Value(type, entry.Value, isDefault, depth + 1) is { } fault)
            {
                return fault.In(entry.Name);
            }
        }

        _output.WriteZigZag(0);
        return null;
    }

    /// <summary>
    /// A value can read both as a branch's name with a value and as a plain record or map. The form that
    /// <see cref="AvroToJson"/> writes for the union is tried first, so that conversions round-trip.
    /// </summary>
    private Fault? Union(AvroType union, JsonElement value, bool isDefault, int depth)
    {
        int named = -1;
        JsonElement inner = default;
        if (!isDefault && value.ValueKind == JsonValueKind.Object && value.GetPropertyCount() == 1)
        {
            var only = value.EnumerateObject().First();
            (named, inner) = (union.Positions.GetValueOrDefault(NameOf(only), -1), only.Value);
        }

        Fault? fault = null;
        if (named >= 0 && !union.IsOptional && (fault = Branch(union, named, inner, false, depth)) is null)
        {
            return null;
        }

        var branches = Enumerable.Range(0, union.Children.Length);
        if (!isDefault && !union.IsOptional && (IsNumberOrString(value) || AvroLogicalValues.IsHex(value)))
        {
            Spend(union.Children.Length * (1L + (JsonMarshal.GetRawUtf8Value(value).Length / 64)) / 4);
            branches = branches.OrderBy(index => LossOf(union.Children[index], value));
        }

        foreach (int i in branches)
        {
            if (Branch(union, i, value, isDefault, depth) is not { } plain)
            {
                return null;
            }

            fault = union.IsOptional && union.Children[i].Kind != AvroKind.Null ? plain : fault;
            fault ??= union.Children[i].Intent is not null && IsNumberOrString(value) ? plain : null;
        }

        return named >= 0 && union.IsOptional
            ? Branch(union, named, inner, false, depth)
            : fault ?? Fault.Expected($"one of {union}", value);
    }

    private Fault? Branch(AvroType union, int index, JsonElement value, bool isDefault, int depth)
    {
        int start = _output.Length;
        _output.WriteZigZag(index);
        var fault = Value(union.Children[index], value, isDefault, depth);
        if (fault is not null)
        {
            Spend(8);
            _output.Length = start;
        }

        return fault;
    }

    private string NameOf(JsonProperty property)
    {
        string name = property.Name;
        Spend(1 + (name.Length / 16));
        return name;
    }

    private void WriteCount(int count)
    {
        if (count > 0)
        {
            _output.WriteZigZag(count);
        }
    }

    private void WriteString(string text)
    {
        int length = Encoding.UTF8.GetByteCount(text);
        _output.WriteZigZag(length);
        Encoding.UTF8.GetBytes(text, _output.Append(length));
    }

    private void Spend(long steps)
    {
        if (!_budget.TrySpend(steps))
        {
            throw Fault.TooMuchWork().ToException();
        }
    }
}
