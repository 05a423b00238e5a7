using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Avro;
using Avro.IO;
using Newtonsoft.Json.Linq;

namespace Broker.Client.SchemaRegistry.Avro;

/// <summary>Encodes the defaults of fields, so that each record can read a copy of its own. Thread-safe.</summary>
internal static class AvroDefaults
{
    private const int MaxDepth = 32;

    private static readonly ConditionalWeakTable<Field, byte[]> Encoded = [];

    /// <summary>The field must have a default.</summary>
    public static byte[] Of(Field field) => Encoded.GetValue(field, static key =>
    {
        MemoryStream stream = new();
        Write(key.Schema, key.DefaultValue, new BinaryEncoder(stream), 0);
        return stream.ToArray();
    });

    private static void Write(Schema schema, JToken value, BinaryEncoder output, int depth)
    {
        if (depth > MaxDepth)
            throw new InvalidDataException($"a default of type {schema.Name} is nested too deeply");
        switch (AvroResolution.Underlying(schema))
        {
            case UnionSchema union:
                int branch = Math.Max(0, union.Schemas.ToList().FindIndex(each => Fits(each, value)));
                output.WriteUnionIndex(branch);
                Write(union[branch], value, output, depth + 1);
                break;
            case RecordSchema record:
                foreach (Field field in record.Fields)
                    Write(field.Schema, value[field.Name] ?? field.DefaultValue, output, depth + 1);
                break;
            case ArraySchema array:
                WriteBlock(value.ToArray(), output, item => Write(array.ItemSchema, item, output, depth + 1));
                break;
            case MapSchema map:
                WriteBlock(value.Children<JProperty>().ToArray(), output, entry =>
                {
                    output.WriteString(entry.Name);
                    Write(map.ValueSchema, entry.Value, output, depth + 1);
                });
                break;
            case EnumSchema symbols:
                output.WriteEnum(symbols.Ordinal(Text(value)));
                break;
            case var other:
                WriteScalar(other.Tag, value, output);
                break;
        }
    }

    private static void WriteScalar(Schema.Type type, JToken value, BinaryEncoder output)
    {
        if (type == Schema.Type.Boolean)
            output.WriteBoolean((bool)value);
        else if (type is Schema.Type.Int or Schema.Type.Long)
            output.WriteLong((long)value);
        else if (type == Schema.Type.Float)
            output.WriteFloat((float)value);
        else if (type == Schema.Type.Double)
            output.WriteDouble((double)value);
        else if (type == Schema.Type.String)
            output.WriteString(Text(value));
        else if (type == Schema.Type.Bytes)
            output.WriteBytes(Encoding.Latin1.GetBytes(Text(value)));
        else if (type == Schema.Type.Fixed)
            output.WriteFixed(Encoding.Latin1.GetBytes(Text(value)));
    }

    private static void WriteBlock<T>(T[] items, BinaryEncoder output, Action<T> write)
    {
        if (items.Length > 0)
            output.WriteLong(items.Length);
        Array.ForEach(items, write);
        output.WriteLong(0);
    }

    // Json.NET turns a string that looks like a time into one.
    private static string Text(JToken value) => value.Type == JTokenType.Date
        ? ((DateTime)value).ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", CultureInfo.InvariantCulture)
        : (string)value!;

    private static bool Fits(Schema schema, JToken value) => AvroResolution.Underlying(schema).Tag switch
    {
        Schema.Type.Null => value.Type == JTokenType.Null,
        Schema.Type.Boolean => value.Type == JTokenType.Boolean,
        Schema.Type.Int or Schema.Type.Long => value.Type == JTokenType.Integer,
        Schema.Type.Float or Schema.Type.Double => value.Type is JTokenType.Integer or JTokenType.Float,
        Schema.Type.Array => value.Type == JTokenType.Array,
        Schema.Type.Map or Schema.Type.Record or Schema.Type.Error => value.Type == JTokenType.Object,
        _ => value.Type is JTokenType.String or JTokenType.Date,
    };
}
