using System.Buffers;
using System.Text.Json;
using System.Text.Unicode;

namespace Broker.Schemas;

/// <summary>A JSON payload in pooled memory. Every string in it is valid Unicode, and no key appears twice.</summary>
internal readonly struct JsonInput(byte[] rented, JsonDocument document) : IDisposable
{
    public const string LoneSurrogate = "a string has an escaped surrogate without its pair. Escape whole characters.";

    public JsonElement Root => document.RootElement;

    /// <exception cref="PayloadException">The text is not such JSON, or exceeds a limit.</exception>
    public static JsonInput Parse(ReadOnlySpan<byte> json, int maxDepth)
    {
        if (!Utf8.IsValid(json))
        {
            throw new Fault("the JSON text is not valid UTF-8.").ToException();
        }

        byte[]? copy = null;
        try
        {
            // A value takes two bytes or more, so only long texts can have too many.
            if (json.Length > SchemaLimits.MaxJsonValues || json.IndexOf("\\ud"u8) >= 0 || json.IndexOf("\\uD"u8) >= 0)
            {
                Scan(json, maxDepth);
            }

            copy = ArrayPool<byte>.Shared.Rent(json.Length);
            json.CopyTo(copy);
            var options = new JsonDocumentOptions { MaxDepth = maxDepth, AllowDuplicateProperties = false };
            return new JsonInput(copy, JsonDocument.Parse(copy.AsMemory(0, json.Length), options));
        }
        catch (JsonException exception)
        {
            if (copy is not null)
            {
                ArrayPool<byte>.Shared.Return(copy);
            }

            string position = exception.LineNumber is { } line
                ? $" at line {line + 1}, byte {exception.BytePositionInLine + 1}"
                : "";
            throw new Fault($"invalid JSON{position}: {CauseOf(exception)}").ToException();
        }
    }

    /// <summary>The first sentence of the parser's message; the others are advice to programmers.</summary>
    public static string CauseOf(JsonException exception)
    {
        string message = exception.Message;
        int end = message.IndexOf(". ", StringComparison.Ordinal);
        string cause = end < 0 ? message.TrimEnd('.') : message[..end];
        return cause.Contains("trailing comma", StringComparison.Ordinal) ? "a comma follows the last item."
            : cause.Contains("any JSON tokens", StringComparison.Ordinal) ? "the text is empty."
            : cause.Length > 160 ? Excerpt.Of(cause)
            : string.Concat(cause.Select(letter => char.IsControl(letter) ? '?' : letter)) + ".";
    }

    public void Dispose()
    {
        document.Dispose();
        ArrayPool<byte>.Shared.Return(rented);
    }

    private static void Scan(ReadOnlySpan<byte> json, int maxDepth)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = maxDepth });
        int values = 0;
        while (reader.Read())
        {
            if (reader.TokenType is not (JsonTokenType.PropertyName or JsonTokenType.EndObject
                or JsonTokenType.EndArray) && ++values > SchemaLimits.MaxJsonValues)
            {
                throw Fault.TooManyValues().ToException();
            }

            try
            {
                if (reader.ValueIsEscaped)
                {
                    _ = reader.GetString();
                }
            }
            catch (InvalidOperationException)
            {
                throw new Fault(LoneSurrogate).ToException();
            }
        }
    }
}
