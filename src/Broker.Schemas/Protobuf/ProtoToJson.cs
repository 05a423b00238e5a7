using System.Text;
using System.Text.Json;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace Broker.Schemas;

/// <summary>Converts a validated message to the JSON mapping, with default values and no unknown fields.</summary>
internal sealed class ProtoToJson(JsonOutput output)
{
    private readonly Utf8JsonWriter _writer = output.Writer;
    private int _values;

    /// <summary>Writes the message that results from merging the parts.</summary>
    public void WriteMessage(ProtoMessage type, IEnumerable<ProtoValue> parts)
    {
        output.Reserve();
        var fields = Gather(type, parts);
        if (type.WellKnown is not null && TryWriteWellKnown(type, fields))
        {
            return;
        }

        // Base64 of only digits is refused as input. Such an amount is negative, and keeps its value with a sign byte.
        if (ProtoWellKnown.IsDecimal(type) && fields.GetValueOrDefault(1) is [.., var unscaled] &&
            ProtoWellKnown.LooksLikeNumber(Convert.ToBase64String(unscaled.Bytes.Span)))
        {
            fields[1] = [unscaled with { Bytes = (byte[])[byte.MaxValue, .. unscaled.Bytes.Span] }];
        }

        _writer.WriteStartObject();
        foreach (var (number, values) in fields)
        {
            var field = type.Find(number)!;
            _writer.WritePropertyName(field.JsonName);
            WriteField(field, values);
        }

        _writer.WriteEndObject();
    }

    private static ProtoValue Last(List<ProtoValue> values) => values.Count > 0 ? values[^1] : default;

    private SortedDictionary<int, List<ProtoValue>> Gather(ProtoMessage type, IEnumerable<ProtoValue> parts)
    {
        var fields = new SortedDictionary<int, List<ProtoValue>>();
        Dictionary<string, int>? oneofs = null;
        foreach (var value in parts.SelectMany(part => ProtoScalars.Read(part.Bytes)))
        {
            if (type.Find(value.Number) is not { } field)
            {
                continue;
            }

            Count(1);
            if (field.Oneof is { } oneof)
            {
                if ((oneofs ??= []).TryGetValue(oneof, out int previous) && previous != field.Number)
                {
                    fields.Remove(previous);
                }

                oneofs[oneof] = field.Number;
            }

            fields.TryAdd(field.Number, []);
            fields[field.Number].Add(value);
        }

        foreach (var field in type.IsMapEntry ? type.Fields : type.Implicit)
        {
            Count(fields.TryAdd(field.Number, []) ? 1 : 0);
        }

        return fields;
    }

    private void Count(int values)
    {
        if ((_values += values) > SchemaLimits.MaxJsonValues)
        {
            throw Fault.TooManyValues().ToException();
        }
    }

    private void WriteField(ProtoField field, List<ProtoValue> values)
    {
        if (field.IsMap)
        {
            WriteMap(field.Message!, values);
        }
        else if (field.IsRepeated)
        {
            _writer.WriteStartArray();
            foreach (var item in values.SelectMany(value => ProtoScalars.Unpack(field, value)))
            {
                WriteSingle(field, [item]);
            }

            _writer.WriteEndArray();
        }
        else
        {
            WriteSingle(field, values);
        }
    }

    private void WriteMap(ProtoMessage entry, List<ProtoValue> entries)
    {
        var map = new OrderedDictionary<string, List<ProtoValue>>();
        foreach (var fields in entries.Select(each => Gather(entry, [each])))
        {
            var (type, key) = (entry.Fields[0].Type, Last(fields[1]));
            map[type == FieldType.String ? Encoding.UTF8.GetString(key.Bytes.Span)
                : type == FieldType.Bool ? (key.Bits == 0 ? "false" : "true")
                : $"{ProtoScalars.ToInteger(type, key.Bits)}"] = fields[2];
        }

        _writer.WriteStartObject();
        foreach (var (key, values) in map)
        {
            output.WriteKey(key);
            WriteSingle(entry.Fields[1], values);
        }

        _writer.WriteEndObject();
    }

    private void WriteSingle(ProtoField field, List<ProtoValue> values)
    {
        var value = Last(values);
        output.Reserve(field.Message is null ? value.Bytes.Length : 0);
        switch (field.Type)
        {
            case FieldType.Message or FieldType.Group:
                WriteMessage(field.Message!, values);
                break;
            case FieldType.String:
                output.WriteString(value.Bytes.Span);
                break;
            case FieldType.Bytes:
                _writer.WriteBase64StringValue(value.Bytes.Span);
                break;
            case FieldType.Bool:
                _writer.WriteBooleanValue(value.Bits != 0);
                break;
            case FieldType.Float or FieldType.Double:
                output.WriteFloat(ProtoScalars.ToFloat(field.Type, value.Bits), field.Type == FieldType.Float);
                break;
            case FieldType.Enum when field.Enum!.Names.TryGetValue((int)value.Bits, out string? name):
                _writer.WriteStringValue(field.Enum.IsNullValue && value.Bits == 0 ? null : name);
                break;
            case FieldType.Int64 or FieldType.Uint64 or FieldType.Sint64 or FieldType.Fixed64 or FieldType.Sfixed64:
                _writer.WriteStringValue($"{ProtoScalars.ToInteger(field.Type, value.Bits)}");
                break;
            default:
                _writer.WriteNumberValue((long)ProtoScalars.ToInteger(field.Type, value.Bits));
                break;
        }
    }

    /// <summary>A value that has no special form, such as a time out of range, is written as a plain message.</summary>
    private bool TryWriteWellKnown(ProtoMessage type, SortedDictionary<int, List<ProtoValue>> fields)
    {
        if (ProtoWellKnown.IsTransparent(type) || (type.WellKnown == "Value" && fields.Count == 1))
        {
            var (number, values) = fields.First();
            WriteField(type.Find(number)!, values);
            return true;
        }

        string? text = type.WellKnown switch
        {
            "Timestamp" => ProtoWellKnown.FormatTimestamp((long)Last(fields[1]).Bits, (int)Last(fields[2]).Bits),
            "Duration" => ProtoWellKnown.FormatDuration((long)Last(fields[1]).Bits, (int)Last(fields[2]).Bits),
            "FieldMask" => ProtoWellKnown.FormatMask(
                [.. fields[1].Select(path => Encoding.UTF8.GetString(path.Bytes.Span))]),
            _ => null,
        };
        if (text is null && type.WellKnown != "Value")
        {
            return false;
        }

        _writer.WriteStringValue(text);
        return true;
    }
}
