using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using Broker.HttpApi.Pipeline;

namespace Broker.HttpApi.Records;

/// <summary>A key or value in a response. Default: null.</summary>
[JsonConverter(typeof(Converter))]
internal readonly record struct Payload(byte[]? Bytes, PayloadEncoding Encoding)
{
    /// <summary>The page, its array and the record enclose a value.</summary>
    private const int EnclosingDepth = 3;

    public string? EncodingName => Bytes is null ? null : Encoding switch
    {
        PayloadEncoding.Text => "text",
        PayloadEncoding.Json => "json",
        PayloadEncoding.Schema => "schema",
        _ => "base64",
    };

    /// <summary>Falls back from JSON to text to base64, so that no record is unreadable or altered.</summary>
    public static Payload Of(ReadOnlySpan<byte> bytes, PayloadEncoding wanted) => new(
        bytes.ToArray(),
        wanted == PayloadEncoding.Base64 || !Utf8.IsValid(bytes) ? PayloadEncoding.Base64
        : wanted == PayloadEncoding.Json && IsJson(bytes) ? PayloadEncoding.Json
        : PayloadEncoding.Text);

    // A JSON null would look like a tombstone, and an unpaired surrogate makes many parsers reject the whole page.
    public static bool IsJson(ReadOnlySpan<byte> bytes)
    {
        var reader = new Utf8JsonReader(bytes, new JsonReaderOptions { MaxDepth = JsonBody.MaxDepth - EnclosingDepth });
        try
        {
            while (reader.Read())
            {
                if (reader is { TokenType: JsonTokenType.Null, CurrentDepth: 0 })
                    return false;
                if (reader.ValueIsEscaped)
                    _ = reader.GetString();
            }

            return true;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    internal sealed class Converter : JsonConverter<Payload>
    {
        public override Payload Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException("Payloads appear only in responses.");

        public override void Write(Utf8JsonWriter writer, Payload value, JsonSerializerOptions options)
        {
            if (value.Bytes is not { } bytes)
            {
                writer.WriteNullValue();
            }
            else if (value.Encoding == PayloadEncoding.Base64)
            {
                writer.WriteBase64StringValue(bytes);
            }
            else if (value.Encoding is PayloadEncoding.Json or PayloadEncoding.Schema)
            {
                // A line break would end a server-sent event. In valid JSON it can only be white space.
                bytes.AsSpan().Replace((byte)'\n', (byte)' ');
                bytes.AsSpan().Replace((byte)'\r', (byte)' ');
                writer.WriteRawValue(bytes, skipInputValidation: true);
            }
            else
            {
                WriteText(writer, bytes);
            }
        }

        // In segments, because escaping rents six times the length of its input.
        private static void WriteText(Utf8JsonWriter writer, ReadOnlySpan<byte> text)
        {
            const int SegmentBytes = 16 << 10;
            for (; text.Length > SegmentBytes; text = text[SegmentBytes..])
                writer.WriteStringValueSegment(text[..SegmentBytes], isFinalSegment: false);
            writer.WriteStringValueSegment(text, isFinalSegment: true);
        }
    }
}
