using System.Globalization;
using System.Text;
using System.Text.Json;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace Broker.Schemas;

/// <summary>Encodes Protobuf's JSON mapping as generated code would: in field order, without default values.</summary>
internal sealed class ProtoFromJson(ByteWriter output)
{
    private int _depth;

    public Fault? Message(ProtoMessage type, JsonElement value)
    {
        if (!Nesting.Allows(++_depth, SchemaLimits.MaxPayloadDepth))
        {
            return Fault.TooDeep();
        }

        var fault = ProtoWellKnown.IsTransparent(type) ? Field(type.Fields[0], value)
            : type.WellKnown == "Value" ? Dynamic(type, value)
            : ProtoWellKnown.IsDecimal(type) ? Decimal(type, value)
            : value.ValueKind == JsonValueKind.Object ? Fields(type, value)
            : value.ValueKind == JsonValueKind.String && TryWellKnown(type, value.GetString()!) ? null
            : Fault.Expected(
                type.WellKnown switch
                {
                    "Timestamp" => "a time such as \"2030-01-31T12:00:00Z\"",
                    "Duration" => "a duration such as \"1.5s\"",
                    _ => $"an object for {Excerpt.Of(type.FullName)}",
                },
                value);
        _depth--;
        return fault;
    }

    /// <summary>The field of google.protobuf.Value that holds this kind of value.</summary>
    private static int KindNumber(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null => 1,
        JsonValueKind.Number => 2,
        JsonValueKind.String => 3,
        JsonValueKind.Object => 5,
        JsonValueKind.Array => 6,
        _ => 4,
    };

    private static bool TryBits(ProtoField field, JsonElement value, out ulong bits)
    {
        var (type, kind) = (field.Type, value.ValueKind);
        bits = kind == JsonValueKind.True ? 1u : 0u;
        if (type == FieldType.Bool || kind == JsonValueKind.Null)
        {
            return type == FieldType.Bool
                ? kind is JsonValueKind.True or JsonValueKind.False
                : field.Enum?.IsNullValue == true;
        }

        if (type is FieldType.Float or FieldType.Double)
        {
            bool read = JsonNumber.TryFloat(value, type == FieldType.Float, numericStrings: true, out double real);
            bits = type == FieldType.Float
                ? BitConverter.SingleToUInt32Bits((float)real)
                : BitConverter.DoubleToUInt64Bits(real);
            return read;
        }

        return kind == JsonValueKind.String ? TryBits(field, value.GetString()!, out bits)
            : kind == JsonValueKind.Number && JsonNumber.Of(value).TryScale(0, out var integer) &&
                InRange(type, integer, out bits);
    }

    /// <summary>Reads an enum's name, a map's key, or an integer in a string.</summary>
    private static bool TryBits(ProtoField field, string text, out ulong bits)
    {
        bits = text == "true" ? 1u : 0u;
        return field.Type == FieldType.Bool ? text is "true" or "false"
            : field.Enum is { } values && values.Numbers.TryGetValue(text, out int number)
            ? InRange(field.Type, number, out bits)
            : Int128.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var integer) &&
                InRange(field.Type, integer, out bits);
    }

    private static bool InRange(FieldType type, Int128 value, out ulong bits)
    {
        var (min, max) = ProtoScalars.RangeOf(type);
        bits = ProtoScalars.ToBits(type, value);
        return value >= min && value <= max;
    }

    /// <summary>Accepts the standard and the URL-safe alphabet, with or without padding.</summary>
    private static byte[]? FromBase64(string text)
    {
        string padded = text.Replace('-', '+').Replace('_', '/').PadRight((text.Length + 3) / 4 * 4, '=');
        byte[] bytes = new byte[padded.Length / 4 * 3];
        bool valid = Convert.TryFromBase64String(padded, bytes, out int length);
        return valid && !text.Contains(' ') ? bytes[..length] : null;
    }

    private static Fault Mismatch(ProtoField field, JsonElement value) => Fault.Expected(
        field.Enum is { } values ? $"one of {Excerpt.List(values.Numbers.Keys)}"
            : field.Type == FieldType.Bytes ? "bytes in base64" : field.TypeName,
        value);

    /// <summary>A google.protobuf.Value stores every number as a double, which would change a long id.</summary>
    private Fault? Dynamic(ProtoMessage type, JsonElement value) =>
        value.ValueKind == JsonValueKind.Number && !value.GetRawText().AsSpan().ContainsAny(".eE") &&
        JsonNumber.IsRounded(value, single: false)
            ? new Fault($"{Excerpt.Of(value)} would be rounded to a double. Put it in quotes.")
            : Field(type.Find(KindNumber(value))!, value);

    private Fault? Decimal(ProtoMessage type, JsonElement value)
    {
        if (Amount.Of(value) is { } amount)
        {
            WriteBytes(1, amount.Bytes);
            WriteNumber(type.Fields[1], (ulong)amount.Precision, always: false);
            WriteNumber(type.Fields[2], (ulong)amount.Scale, always: false);
            return null;
        }

        return value.ValueKind != JsonValueKind.Object ? Fault.Expected("a number such as 12.50", value)
            : value.TryGetProperty("value", out var bytes) && ProtoWellKnown.LooksLikeNumber(bytes.ToString())
            ? new Fault("\"value\" holds bytes in base64, not digits. Replace the object with a number such as 12.50.")
            : Fields(type, value);
    }

    private bool TryWellKnown(ProtoMessage type, string text)
    {
        if (type.WellKnown == "FieldMask")
        {
            foreach (string path in ProtoWellKnown.ParseMask(text))
            {
                WriteBytes(1, Encoding.UTF8.GetBytes(path));
            }

            return true;
        }

        var time = type.WellKnown == "Timestamp" ? ProtoWellKnown.ParseTimestamp(text)
            : type.WellKnown == "Duration" ? ProtoWellKnown.ParseDuration(text) : null;
        if (time is { } parsed)
        {
            WriteNumber(type.Fields[0], (ulong)parsed.Seconds, always: false);
            WriteNumber(type.Fields[1], (ulong)parsed.Nanos, always: false);
        }

        return time is not null;
    }

    private Fault? Fields(ProtoMessage type, JsonElement value)
    {
        var given = new SortedDictionary<int, JsonProperty>();
        HashSet<string>? oneofs = null;
        foreach (var property in value.EnumerateObject())
        {
            if (!type.ByName.TryGetValue(property.Name, out var field))
            {
                string names = Excerpt.List(type.Fields.Select(each => each.JsonName));
                return new Fault($"{Excerpt.Of(type.FullName)} has no such field. It has {names}.").In(property.Name);
            }

            bool holdsNull =
                !field.IsRepeated && (field.Message?.WellKnown == "Value" || field.Enum?.IsNullValue == true);
            if ((property.Value.ValueKind != JsonValueKind.Null || holdsNull) &&
                (!given.TryAdd(field.Number, property) || (field.Oneof is { } oneof && !(oneofs ??= []).Add(oneof))))
            {
                return new Fault("this field, or another of its oneof, is already set. Remove one.").In(property.Name);
            }
        }

        foreach (var (number, property) in given)
        {
            if (Field(type.Find(number)!, property.Value) is { } fault)
            {
                return fault.In(property.Name);
            }
        }

        return null;
    }

    private Fault? Field(ProtoField field, JsonElement value) => !field.IsRepeated ? Single(field, value, always: false)
        : field.IsMap && value.ValueKind == JsonValueKind.Object ? Map(field, value)
        : !field.IsMap && value.ValueKind == JsonValueKind.Array ? Repeated(field, value)
        : Fault.Expected(field.IsMap ? "an object" : "an array", value);

    private Fault? Repeated(ProtoField field, JsonElement array)
    {
        bool packed = field is { IsPacked: true, IsNumeric: true } && array.GetArrayLength() > 0;
        int start = packed ? Begin(field.Number, ProtoWire.Bytes) : 0, index = 0;
        foreach (var item in array.EnumerateArray())
        {
            if (packed && TryBits(field, item, out ulong bits))
            {
                WriteBits(field.Wire, bits);
            }
            else if (Single(field, item, always: true) is { } fault)
            {
                return fault.At(index);
            }

            index++;
        }

        if (packed)
        {
            output.InsertLength(start);
        }

        return null;
    }

    private Fault? Map(ProtoField field, JsonElement map)
    {
        var (key, value) = (field.Message!.Fields[0], field.Message.Fields[1]);
        foreach (var entry in map.EnumerateObject())
        {
            int start = Begin(field.Number, ProtoWire.Bytes);
            if (key.Type == FieldType.String)
            {
                WriteBytes(key.Number, Encoding.UTF8.GetBytes(entry.Name));
            }
            else if (TryBits(key, entry.Name, out ulong bits))
            {
                WriteNumber(key, bits, always: true);
            }
            else
            {
                return new Fault($"the key is not a valid {key.TypeName}.").In(entry.Name);
            }

            if (Single(value, entry.Value, always: true) is { } fault)
            {
                return fault.In(entry.Name);
            }

            output.InsertLength(start);
        }

        return null;
    }

    private Fault? Single(ProtoField field, JsonElement value, bool always)
    {
        if (field.Message is { } message)
        {
            int start = Begin(field.Number, field.Wire);
            var fault = Message(message, value);
            if (field.Wire == ProtoWire.Bytes)
            {
                output.InsertLength(start);
            }
            else
            {
                Begin(field.Number, ProtoWire.EndGroup);
            }

            return fault;
        }

        if (field.IsNumeric)
        {
            bool valid = TryBits(field, value, out ulong bits);
            WriteNumber(field, bits, always);
            return valid ? null : Mismatch(field, value);
        }

        byte[]? bytes = value.ValueKind != JsonValueKind.String ? null
            : field.Type == FieldType.String ? Encoding.UTF8.GetBytes(value.GetString()!)
            : FromBase64(value.GetString()!);
        if (bytes is not null && (always || field.HasPresence || bytes.Length > 0))
        {
            WriteBytes(field.Number, bytes);
        }

        return bytes is null ? Mismatch(field, value) : null;
    }

    private int Begin(int number, ProtoWire wire)
    {
        output.WriteVarint(ProtoScalars.Tag(number, wire));
        return output.Length;
    }

    private void WriteBytes(int number, byte[] bytes)
    {
        Begin(number, ProtoWire.Bytes);
        output.WriteVarint((ulong)bytes.Length);
        output.Write(bytes);
    }

    private void WriteNumber(ProtoField field, ulong bits, bool always)
    {
        if (always || field.HasPresence || bits != 0)
        {
            Begin(field.Number, field.Wire);
            WriteBits(field.Wire, bits);
        }
    }

    private void WriteBits(ProtoWire wire, ulong bits)
    {
        switch (wire)
        {
            case ProtoWire.Fixed32:
                output.WriteFixed32((uint)bits);
                break;
            case ProtoWire.Fixed64:
                output.WriteFixed64(bits);
                break;
            default:
                output.WriteVarint(bits);
                break;
        }
    }
}
