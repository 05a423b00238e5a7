using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Broker.Schemas;

/// <summary>Compact JSON of a limited size.</summary>
internal sealed class JsonOutput : IDisposable
{
    private const int SegmentBytes = 64 << 10;

    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly int _maxBytes;

    public JsonOutput(int maxBytes = SchemaLimits.MaxConvertedBytes)
    {
        _maxBytes = maxBytes;
        Writer = new Utf8JsonWriter(
            _buffer, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
    }

    public Utf8JsonWriter Writer { get; }

    /// <summary>Call before each value. Throws a PayloadException if the output or the stack is exhausted.</summary>
    public void Reserve(long bytes = 0)
    {
        if (Writer.BytesCommitted + Writer.BytesPending + bytes > _maxBytes)
        {
            throw Fault.TooLarge(_maxBytes).ToException();
        }

        if (!Nesting.Allows(Writer.CurrentDepth, SchemaLimits.MaxJsonDepth))
        {
            throw Fault.TooDeep().ToException();
        }
    }

    /// <summary>Writes in segments, because the writer reserves six bytes for each one that it may escape.</summary>
    public void WriteString(ReadOnlySpan<byte> utf8)
    {
        for (; utf8.Length > SegmentBytes; utf8 = utf8[SegmentBytes..])
        {
            Reserve(utf8.Length);
            Writer.WriteStringValueSegment(utf8[..SegmentBytes], isFinalSegment: false);
        }

        Writer.WriteStringValueSegment(utf8, isFinalSegment: true);
    }

    public void WriteKey(string key)
    {
        Reserve(key.Length);
        Writer.WritePropertyName(key);
    }

    /// <summary>JSON has no numbers for NaN and the infinities, so they become strings.</summary>
    public void WriteFloat(double value, bool single)
    {
        if (!double.IsFinite(value))
        {
            Writer.WriteStringValue(value.ToString(CultureInfo.InvariantCulture));
        }
        else if (single)
        {
            Writer.WriteNumberValue((float)value);
        }
        else
        {
            Writer.WriteNumberValue(value);
        }
    }

    /// <summary>Copies a value, with the properties of its objects sorted by name if requested.</summary>
    public void Copy(JsonElement value, bool sorted)
    {
        if (sorted && value.ValueKind == JsonValueKind.Object)
        {
            Writer.WriteStartObject();
            foreach (var property in value.EnumerateObject().OrderBy(each => each.Name, StringComparer.Ordinal))
            {
                Writer.WritePropertyName(property.Name);
                Copy(property.Value, sorted);
            }

            Writer.WriteEndObject();
        }
        else if (sorted && value.ValueKind == JsonValueKind.Array)
        {
            Writer.WriteStartArray();
            foreach (var item in value.EnumerateArray())
            {
                Copy(item, sorted);
            }

            Writer.WriteEndArray();
        }
        else
        {
            value.WriteTo(Writer);
        }
    }

    public byte[] ToArray()
    {
        Reserve();
        Writer.Flush();
        return _buffer.WrittenSpan.ToArray();
    }

    public string ToText()
    {
        Writer.Flush();
        return Encoding.UTF8.GetString(_buffer.WrittenSpan);
    }

    public void Dispose() => Writer.Dispose();
}
