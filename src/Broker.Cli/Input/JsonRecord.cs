using System.Text;
using System.Text.Json;
using Broker.Client;
using Broker.Protocol.Records;
using Broker.Schemas;
using Broker.Schemas.Records;

namespace Broker.Cli.Input;

/// <summary>
/// Parses a line of <c>consume --format json</c>, or a record or response of the HTTP API. An absent key or value is
/// null.
/// </summary>
internal static class JsonRecord
{
    private const long MaxDurationMs = 999_999_999_999_999_999;

    private static readonly JsonDocumentOptions Strict =
        new() { AllowDuplicateProperties = false, MaxDepth = SchemaLimits.MaxJsonDepth + 3 };

    private static readonly string[] HeaderFields = ["key", "value", "valueBase64", "encoding"];
    private static readonly string[] PlaceFields = ["partition", "offset", "timestamp"];
    private static readonly string[] PageFields =
        ["records", "cursor", "caughtUp", "unavailable", "lockDurationMs", "topic", "next"];

    private static readonly PayloadFields Key = new("key"), Value = new("value");
    private static readonly string[] Fields =
    [
        .. Key.All, .. Value.All, "headers", "timestamp", "partition", "groupId", "priority", "delayMs", "ttlMs",
        "topic", "offset", "deliveryCount", "receipt", "delayedUntil", "isLocked",
    ];

    /// <exception cref="FormatException">The line is not such a record.</exception>
    public static InputRecord[] Parse(ReadOnlyMemory<byte> line, InputRecord template)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(line, Strict);
            JsonElement json = document.RootElement;
            if (json.ValueKind != JsonValueKind.Object || Field(json, "records") is not { } records)
                return [ParseRecord(json, template)];
            Validate(json, PageFields);
            return records.ValueKind == JsonValueKind.Array
                ? [.. records.EnumerateArray().Select(record => ParseRecord(record, template))]
                : throw new FormatException("records must be an array, as in the HTTP API");
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            string cause = invalid.Message.Split(" LineNumber:")[0].TrimEnd('.');
            throw new FormatException($"invalid JSON ({cause}); write one object per line, in UTF-8");
        }
    }

    /// <summary>Whether the line has records as a broker's tools print them, each with its place in a log.</summary>
    public static bool IsExport(ReadOnlyMemory<byte> line)
    {
        // Every line is checked, so most must be ruled out without parsing.
        if (line.Span.IndexOf("\"offset\""u8) < 0 || line.Span.IndexOf("\"partition\""u8) < 0)
            return false;
        try
        {
            using JsonDocument document = JsonDocument.Parse(line, Strict);
            JsonElement json = document.RootElement;
            return HasPlace(json) || (HasOnly(json, PageFields)
                && Field(json, "records") is { ValueKind: JsonValueKind.Array } page
                && page.EnumerateArray().Any(HasPlace));
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            return false;
        }

        static bool HasPlace(JsonElement json) => HasOnly(json, Fields)
            && Array.TrueForAll(PlaceFields, name => Field(json, name) is { ValueKind: JsonValueKind.Number });

        static bool HasOnly(JsonElement json, string[] fields) =>
            json.ValueKind == JsonValueKind.Object && json.EnumerateObject().All(field => fields.Contains(field.Name));
    }

    private static InputRecord ParseRecord(JsonElement json, InputRecord template)
    {
        long? time = Number(Validate(json, Fields), "timestamp", -1, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds());
        (byte[]? key, InputSchema? keySchema) = Payload(json, Key, template.Key);
        (byte[]? value, InputSchema? valueSchema) = Payload(json, Value, template.Value);
        ProducerRecord record = template.Record with
        {
            Key = key is null ? default(ReadOnlyMemory<byte>?) : key,
            Value = value is null ? default(ReadOnlyMemory<byte>?) : value,
            Headers = AllHeaders(json, template.Record.Headers ?? []),
            Partition = template.Record.Partition ?? (int?)Number(json, "partition", 0, int.MaxValue),
            Timestamp = time >= 0 ? DateTimeOffset.FromUnixTimeMilliseconds(time.Value) : null,
        };
        string? source = Field(json, "topic") is { ValueKind: JsonValueKind.String } topic ? topic.GetString() : null;
        return new InputRecord(record, keySchema, valueSchema) { SourceTopic = source };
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

    /// <param name="option">From the command line, which overrides the record's own schema.</param>
    private static (byte[]? Bytes, InputSchema? Schema) Payload(
        JsonElement json, PayloadFields names, InputSchema? option)
    {
        string? encoding = String(json, names.Encoding)?.ToLowerInvariant();
        SchemaChoice own = new(
            (int?)Number(json, names.SchemaId, 1, int.MaxValue), String(json, names.Subject),
            (int?)Number(json, names.Version, 1, int.MaxValue), String(json, names.Message));
        bool selectsSchema = own is not { Id: null, Subject: null, Version: null, Message: null };

        // A null is a tombstone, unless its encoding says that it is the schema's null.
        if (encoding is null && (selectsSchema || option is not null) && Field(json, names.Data) is not null)
            encoding = "schema";
        if (encoding != "schema")
        {
            byte[]? bytes = Bytes(json, names, encoding);
            return bytes is not null && (selectsSchema || Field(json, names.Original) is not null)
                ? throw new FormatException($"{names.Data} has schema fields, so {names.Encoding} must be schema")
                : (bytes, option);
        }

        if (own.Problem is { } problem)
            throw new FormatException($"for the {names.Data}, {problem}");
        SchemaChoice choice =
            option?.Choice is { } given and not { Id: null, Subject: null, Version: null } ? given : own;
        return (
            Bytes(json, names, "json") ?? "null"u8.ToArray(),
            new(choice with { Message = option?.Choice.Message ?? own.Message }, Base64(json, names.Original)));
    }

    /// <summary>A job field replaces the record's header of that name, unless the command line sets it.</summary>
    private static List<KeyValuePair<string, byte[]?>> AllHeaders(
        JsonElement json, IReadOnlyList<KeyValuePair<string, byte[]?>> options)
    {
        List<KeyValuePair<string, byte[]?>> headers = [.. Headers(json), .. options];
        Set(QueueHeaders.GroupId, String(json, "groupId") is not "" and var group
            ? group
            : throw new FormatException("groupId is empty; name a group, or omit the field"));
        Set(QueueHeaders.Priority, Number(json, "priority", 0, 9));
        Set(QueueHeaders.Delay, Number(json, "delayMs", 0, MaxDurationMs));
        Set(QueueHeaders.TimeToLive, Number(json, "ttlMs", 1, MaxDurationMs));
        return headers;

        void Set(string name, object? value)
        {
            if (value is null || options.Any(each => each.Key == name))
                return;
            headers.RemoveAll(each => each.Key == name);
            headers.Add(new(name, Encoding.UTF8.GetBytes($"{value}")));
        }
    }

    private static IEnumerable<KeyValuePair<string, byte[]?>> Headers(JsonElement json) => Field(json, "headers") switch
    {
        null => [],
        { ValueKind: JsonValueKind.Array } list => list.EnumerateArray().Select(header => KeyValuePair.Create(
            Field(Validate(header, HeaderFields), "key")?.ToString()
                ?? throw new FormatException("a header has no key; write {\"key\": ..., \"value\": ...}"),
            Bytes(header, Value, String(header, "encoding")?.ToLowerInvariant()))),
        { ValueKind: JsonValueKind.Object } map =>
            map.EnumerateObject().Select(header => KeyValuePair.Create(header.Name, Text(Field(map, header.Name)))),
        _ => throw new FormatException("headers must be an array of {\"key\": ..., \"value\": ...}, or an object"),
    };

    private static byte[]? Bytes(JsonElement json, PayloadFields names, string? encoding)
    {
        JsonElement? data = Field(json, names.Data);
        if (Field(json, names.Base64) is not null)
        {
            return data is null && encoding is null
                ? Base64(json, names.Base64)
                : throw new FormatException($"use {names.Data} with an encoding, or {names.Base64}, not both");
        }

        return encoding switch
        {
            null => Text(data),
            "text" => String(json, names.Data) is null ? null : Text(data),
            "json" => data is { } value ? Encoding.UTF8.GetBytes(value.GetRawText()) : null,
            "base64" => Base64(json, names.Data),
            _ => throw new FormatException(
                $"unknown encoding '{encoding}'; use text, json, base64 or, except in headers, schema"),
        };
    }

    private static byte[]? Base64(JsonElement json, string name) => Field(json, name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.String } text when text.TryGetBytesFromBase64(out byte[]? bytes) => bytes,
        _ => throw new FormatException($"{name} is not valid base64; use standard base64 with padding"),
    };

    private static byte[]? Text(JsonElement? json) => json is { } value
        ? Encoding.UTF8.GetBytes(value.ValueKind == JsonValueKind.String ? value.GetString()! : value.GetRawText())
        : null;

    private static string? String(JsonElement json, string name) => Field(json, name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.String } text => text.GetString(),
        _ => throw new FormatException($"{name} is not a string"),
    };

    private static long? Number(JsonElement json, string name, long min, long max) => Field(json, name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.Number } value
            when value.TryGetInt64(out long number) && number >= min && number <= max => number,
        { } value => throw new FormatException(
            $"{name} is {value.GetRawText()}; use an integer from {Math.Max(min, 0)} to {max}"),
    };

    private static JsonElement? Field(JsonElement json, string name) =>
        json.TryGetProperty(name, out JsonElement value) && value.ValueKind != JsonValueKind.Null ? value : null;
}
