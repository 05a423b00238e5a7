using System.Text;
using System.Text.Json;
using Broker.Client;

namespace Broker.Cli.Input;

/// <summary>Parses a line of <c>consume --format json</c>. An absent key or value is null.</summary>
internal static class JsonRecord
{
    private static readonly JsonDocumentOptions Strict = new() { AllowDuplicateProperties = false };
    private static readonly string[] HeaderFields = ["key", "value", "valueBase64"];
    private static readonly string[] Fields =
        [.. HeaderFields, "keyBase64", "headers", "timestamp", "partition", "topic", "offset", "deliveryCount"];

    /// <exception cref="FormatException">The line is not such a record.</exception>
    public static ProducerRecord Parse(ReadOnlyMemory<byte> line, ProducerRecord template)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(line, Strict);
            JsonElement json = Validate(document.RootElement, Fields);
            long? time = Number(json, "timestamp", -1, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds());
            return template with
            {
                Key = Bytes(json, "key"),
                Value = Bytes(json, "value"),
                Headers = [.. Headers(json), .. template.Headers ?? []],
                Partition = template.Partition ?? (int?)Number(json, "partition", 0, int.MaxValue),
                Timestamp = time >= 0 ? DateTimeOffset.FromUnixTimeMilliseconds(time.Value) : null,
            };
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            string cause = invalid.Message.Split(" LineNumber:")[0].TrimEnd('.');
            throw new FormatException($"invalid JSON ({cause}); write one object per line, in UTF-8");
        }
    }

    // A misspelled "value" would otherwise turn the record into a tombstone.
    private static JsonElement Validate(JsonElement json, string[] fields)
    {
        string? problem = json.ValueKind != JsonValueKind.Object
            ? "not a JSON object"
            : json.EnumerateObject().Where(field => !fields.Contains(field.Name))
                .Select(field => $"unknown field '{field.Name}'").FirstOrDefault();
        return problem is null ? json : throw new FormatException(
            $"{problem}; use the fields {string.Join(", ", fields)}, or --input lines to store each line unchanged");
    }

    private static IEnumerable<KeyValuePair<string, byte[]?>> Headers(JsonElement json) => Field(json, "headers") switch
    {
        null => [],
        { ValueKind: JsonValueKind.Array } list => list.EnumerateArray().Select(header => KeyValuePair.Create(
            Field(Validate(header, HeaderFields), "key")?.ToString()
                ?? throw new FormatException("a header has no key; write {\"key\": ..., \"value\": ...}"),
            Bytes(header, "value"))),
        { ValueKind: JsonValueKind.Object } map =>
            map.EnumerateObject().Select(header => KeyValuePair.Create(header.Name, Text(Field(map, header.Name)))),
        _ => throw new FormatException("headers must be an array of {\"key\": ..., \"value\": ...}, or an object"),
    };

    private static byte[]? Bytes(JsonElement json, string name) => Field(json, name + "Base64") switch
    {
        null => Text(Field(json, name)),
        _ when Field(json, name) is not null => throw new FormatException($"use {name} or {name}Base64, not both"),
        { ValueKind: JsonValueKind.String } text when text.TryGetBytesFromBase64(out byte[]? bytes) => bytes,
        _ => throw new FormatException($"{name}Base64 is not valid base64; use {name} for text"),
    };

    private static byte[]? Text(JsonElement? json) => json is { } value
        ? Encoding.UTF8.GetBytes(value.ValueKind == JsonValueKind.String ? value.GetString()! : value.GetRawText())
        : null;

    private static long? Number(JsonElement json, string name, long min, long max) => Field(json, name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.Number } value
            when value.TryGetInt64(out long number) && number >= min && number <= max => number,
        { } value => throw new FormatException($"{name} is {value.GetRawText()}; use an integer from 0 to {max}"),
    };

    private static JsonElement? Field(JsonElement json, string name) =>
        json.TryGetProperty(name, out JsonElement value) && value.ValueKind != JsonValueKind.Null ? value : null;
}
