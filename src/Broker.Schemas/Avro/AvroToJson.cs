using System.Buffers.Binary;
using System.Text;

namespace Broker.Schemas;

/// <summary>Converts a validated Avro payload to JSON.</summary>
internal static class AvroToJson
{
    public static void Write(AvroType type, ref ByteReader reader, JsonOutput output)
    {
        var writer = output.Writer;
        output.Reserve();
        switch (type.Kind)
        {
            case AvroKind.Null:
                writer.WriteNullValue();
                break;
            case AvroKind.Boolean:
                writer.WriteBooleanValue(reader.Take(1)[0] != 0);
                break;
            case AvroKind.Int or AvroKind.Long:
                writer.WriteNumberValue(reader.ZigZag());
                break;
            case AvroKind.Float:
                output.WriteFloat(BinaryPrimitives.ReadSingleLittleEndian(reader.Take(4)), single: true);
                break;
            case AvroKind.Double:
                output.WriteFloat(BinaryPrimitives.ReadDoubleLittleEndian(reader.Take(8)), single: false);
                break;
            case AvroKind.Bytes or AvroKind.Fixed:
                WriteBytes(type, reader.Take(type.Kind == AvroKind.Fixed ? type.Size : reader.ZigZag()), output);
                break;
            case AvroKind.String:
                output.WriteString(reader.Take(reader.ZigZag()));
                break;
            case AvroKind.Enum:
                writer.WriteStringValue(type.Symbols[reader.ZigZag()]);
                break;
            case AvroKind.Record:
                writer.WriteStartObject();
                foreach (var field in type.Fields)
                {
                    writer.WritePropertyName(field.Name);
                    Write(field.Type, ref reader, output);
                }

                writer.WriteEndObject();
                break;
            case AvroKind.Array:
                writer.WriteStartArray();
                WriteBlocks(type, ref reader, output);
                writer.WriteEndArray();
                break;
            case AvroKind.Map:
                writer.WriteStartObject();
                WriteBlocks(type, ref reader, output);
                writer.WriteEndObject();
                break;
            default:
                WriteUnion(type, ref reader, output);
                break;
        }
    }

    private static void WriteUnion(AvroType union, ref ByteReader reader, JsonOutput output)
    {
        var branch = union.Children[reader.ZigZag()];
        if (union.IsOptional || branch.Kind == AvroKind.Null)
        {
            Write(branch, ref reader, output);
            return;
        }

        output.Writer.WriteStartObject();
        output.Writer.WritePropertyName(branch.FullName);
        Write(branch, ref reader, output);
        output.Writer.WriteEndObject();
    }

    private static void WriteBlocks(AvroType type, ref ByteReader reader, JsonOutput output)
    {
        for (long count = reader.ZigZag(); count != 0; count = reader.ZigZag())
        {
            // A negative count is followed by the size of the block.
            if (count < 0)
            {
                reader.ZigZag();
            }

            for (long left = Math.Abs(count); left > 0; left--)
            {
                if (type.Kind == AvroKind.Map)
                {
                    output.WriteKey(Encoding.UTF8.GetString(reader.Take(reader.ZigZag())));
                }

                Write(type.Children[0], ref reader, output);
            }
        }
    }

    public static void WriteBytes(AvroType type, ReadOnlySpan<byte> bytes, JsonOutput output)
    {
        if (AvroLogicalValues.ToAmount(type.Logical, bytes) is { } amount)
        {
            output.Writer.WriteRawValue(amount.ToString());
            return;
        }

        // The specification maps each byte to the character of the same number.
        output.Reserve(bytes.Length);
        string text = Encoding.Latin1.GetString(bytes);
        if (!AvroLogicalValues.IsBinary(type) || AvroLogicalValues.LooksLikeBytes(type, text))
        {
            output.WriteString(Encoding.UTF8.GetBytes(text));
            return;
        }

        if (type.Intent is not null)
        {
            output.Reserve(6L * bytes.Length);
            output.Writer.WriteRawValue($"\"{string.Concat(text.Select(letter => $"\\u{(int)letter:X4}"))}\"");
            return;
        }

        output.Reserve(2L * bytes.Length);
        output.Writer.WriteStartObject();
        output.Writer.WritePropertyName(AvroLogicalValues.Hex);
        output.WriteString(Encoding.UTF8.GetBytes(Convert.ToHexStringLower(bytes)));
        output.Writer.WriteEndObject();
    }
}
