using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Broker.Workflows;

/// <summary>
/// Formats JSON without reflection. Callers build a <see cref="JsonObject"/> with camel-case keys; its null members are
/// omitted.
/// </summary>
internal static class Json
{
    public static string Document(JsonNode? value) => Format(value, isIndented: true);

    public static string Line(JsonNode value) => Format(value, isIndented: false);

    public static JsonArray ToJson(this IEnumerable<JsonNode?> values) => new(values.ToArray());

    public static JsonArray ToJson(this IEnumerable<int> values) => values.Select(each => (JsonNode)each).ToJson();

    public static JsonArray ToJson(this IEnumerable<string> values) => values.Select(each => (JsonNode?)each).ToJson();

    /// <summary>Keeps entries whose value is null.</summary>
    public static JsonNode? ToJson(this IReadOnlyDictionary<string, string?> values) =>
        JsonValue.Create(values, JsonMaps.Default.IReadOnlyDictionaryStringString!);

    /// <summary>The arguments of an exchange, queue or binding, including those whose value is null.</summary>
    public static JsonNode? OfArguments(IReadOnlyDictionary<string, JsonElement>? values) =>
        JsonValue.Create(values, JsonMaps.Default.IReadOnlyDictionaryStringJsonElement);

    public static string Quote(string text) =>
        $"\"{JsonEncodedText.Encode(text, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"";

    private static string Format(JsonNode? value, bool isIndented)
    {
        var bytes = new ArrayBufferWriter<byte>();
        JsonWriterOptions options = new()
        {
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
            Indented = isIndented,
        };
        using (var writer = new Utf8JsonWriter(bytes, options))
            Write(writer, value);
        return Encoding.UTF8.GetString(bytes.WrittenSpan);
    }

    private static void Write(Utf8JsonWriter writer, JsonNode? node)
    {
        switch (node)
        {
            case null:
                writer.WriteNullValue();
                break;
            case JsonObject members:
                writer.WriteStartObject();
                foreach ((string name, JsonNode? value) in members.Where(member => member.Value is not null))
                {
                    writer.WritePropertyName(name);
                    Write(writer, value);
                }

                writer.WriteEndObject();
                break;
            case JsonArray items:
                writer.WriteStartArray();
                foreach (JsonNode? item in items)
                    Write(writer, item);
                writer.WriteEndArray();
                break;
            default:
                node.WriteTo(writer);
                break;
        }
    }
}

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(IReadOnlyDictionary<string, string>))]
[JsonSerializable(typeof(IReadOnlyDictionary<string, JsonElement>))]
internal sealed partial class JsonMaps : JsonSerializerContext;
