using System.Globalization;
using System.Text.Json;

namespace Broker.HttpApi.Management;

/// <summary>An object in a request. As in RabbitMQ, unknown keys are ignored, and flags may be strings.</summary>
internal sealed class Fields(JsonElement json)
{
    public static Fields Of(JsonElement json) =>
        json.ValueKind == JsonValueKind.Object ? new(json) : throw ManagementErrors.Invalid("expected a JSON object");

    public string Required(string key) => Text(key) ?? throw ManagementErrors.Invalid($"'{key}' is missing");

    public string? Text(string key) => Find(key) switch
    {
        null => null,
        { ValueKind: JsonValueKind.String } text => Decode(text.GetString),
        _ => throw Invalid(key, "a string"),
    };

    /// <summary>An array of strings, or one string with commas. Null if it is missing.</summary>
    public string[]? Words(string key) => Find(key) switch
    {
        null => null,
        { ValueKind: JsonValueKind.String } text =>
            Decode(text.GetString).Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries),
        { ValueKind: JsonValueKind.Array } list
            when list.EnumerateArray().All(each => each.ValueKind == JsonValueKind.String) =>
            [.. list.EnumerateArray().Select(each => Decode(each.GetString).Trim())],
        _ => throw Invalid(key, "a string or an array of strings"),
    };

    public bool Flag(string key, bool standard = false) => Find(key) is not { } value ? standard
        : bool.TryParse(Decode(value.ToString), out bool flag) ? flag
        : throw Invalid(key, "true or false");

    public int Number(string key) => Find(key) is not { } value ? 0
        : int.TryParse(Decode(value.ToString), CultureInfo.InvariantCulture, out int number) ? number
        : throw Invalid(key, "an integer");

    public Fields Child(string key) => new(ObjectAt(key) ?? JsonElement.Parse("{}"));

    /// <summary>Null if it is missing or empty.</summary>
    public Dictionary<string, JsonElement>? Table(string key) => ObjectAt(key)?.EnumerateObject()
        .Select(each => (Name: Decode(() => each.Name), each.Value)).DistinctBy(each => each.Name).ToDictionary()
        is { Count: > 0 } table ? table : null;

    public Fields[] List(string key) => Find(key) switch
    {
        null => [],
        { ValueKind: JsonValueKind.Array } list => [.. list.EnumerateArray().Select(Of)],
        _ => throw Invalid(key, "an array"),
    };

    private static Exception Invalid(string key, string expected) =>
        ManagementErrors.Invalid($"'{key}' must be {expected}");

    private static string Decode(Func<string?> read)
    {
        try
        {
            return read()!;
        }
        catch (InvalidOperationException)
        {
            throw ManagementErrors.Invalid("a string has an invalid escape sequence");
        }
    }

    // Erlang writes an empty object as an array.
    private JsonElement? ObjectAt(string key) => Find(key) switch
    {
        null => null,
        { ValueKind: JsonValueKind.Object } table => table,
        { ValueKind: JsonValueKind.Array } list when list.GetArrayLength() == 0 => null,
        _ => throw Invalid(key, "an object"),
    };

    private JsonElement? Find(string key) =>
        json.TryGetProperty(key, out JsonElement value) && value.ValueKind != JsonValueKind.Null ? value : null;
}
