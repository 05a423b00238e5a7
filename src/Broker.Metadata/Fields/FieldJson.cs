using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Broker.Metadata.Fields;

/// <summary>Converts arguments from and to JSON. A timestamp becomes a number, and a byte array Base64 text.</summary>
internal static class FieldJson
{
    /// <exception cref="FormatException">A name is too long, or the values nest too deeply.</exception>
    public static FieldTable ToTable(IReadOnlyDictionary<string, JsonElement>? arguments)
    {
        try
        {
            FieldTable table = FieldTable.Of(arguments?.Select(each => (each.Key, ToValue(each.Value))) ?? []);
            if (FieldTable.TryParse(table.Encoded, out _))
                return table.Normalize();
        }
        catch (Exception invalid) when (invalid is ArgumentException or InvalidOperationException)
        {
            throw new FormatException(
                "The arguments or headers are invalid: a name has at most 255 bytes, and text must be valid Unicode.");
        }

        throw new FormatException($"Arguments nest at most {FieldTable.MaxDepth} levels deep.");
    }

    public static Dictionary<string, JsonElement>? FromTable(FieldTable table) => table.IsEmpty
        ? null
        : FieldsOf(table).ToDictionary(
            each => each.Key, each => JsonElement.Parse(each.Value?.ToJsonString() ?? "null"));

    private static FieldValue ToValue(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.String => FieldValue.Of(json.GetString()!),
        JsonValueKind.Number when json.TryGetInt64(out long number) => FieldValue.Of(number),
        JsonValueKind.Number => FieldValue.Of(json.GetDouble()),
        JsonValueKind.True or JsonValueKind.False => FieldValue.Of(json.GetBoolean()),
        JsonValueKind.Array => FieldValue.OfArray(json.EnumerateArray().Select(ToValue)),
        JsonValueKind.Object =>
            FieldValue.Of(FieldTable.Of(json.EnumerateObject().Select(each => (each.Name, ToValue(each.Value))))),
        _ => FieldValue.Void,
    };

    // A name that is not valid UTF-8 can grow beyond the limit when it is decoded.
    private static IEnumerable<KeyValuePair<string, JsonNode?>> FieldsOf(FieldTable table) =>
        from each in table.Fields.DistinctBy(each => each.Name)
        where Encoding.UTF8.GetByteCount(each.Name) <= FieldTable.MaxNameBytes
        select KeyValuePair.Create(each.Name, ToNode(each.Value));

    private static JsonNode? ToNode(FieldValue value) => value switch
    {
        { Kind: FieldKind.Void } => null,
        { Kind: FieldKind.Array } => new JsonArray(value.Items.Select(ToNode).ToArray()),
        { AsTable: { } table } => new JsonObject(FieldsOf(table)),
        { AsBool: { } flag } => JsonValue.Create(flag),
        _ when (value.AsInteger ?? value.AsTimestamp) is { } number => JsonValue.Create(number),

        // Without a fraction, it would be read back as an integer, which matches other headers.
        { AsDouble: { } real } when double.IsFinite(real) =>
            JsonNode.Parse($"{value}".AsSpan().ContainsAny('.', 'E') ? $"{value}" : $"{value}.0"),
        _ => JsonValue.Create(value.ToString()),
    };
}
