using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Broker.Client.SchemaRegistry.Serialization;
using Broker.Schemas;

namespace Broker.Client.SchemaRegistry.Json;

internal sealed class JsonSchemaSerde<T>(
    ISchemaRegistryClient registry, SchemaSerdeOptions? options, JsonTypeInfo<T> type, SchemaDefinition schema)
    : IAsyncSerde<T>
{
    private readonly ISerde<T> _json = Serdes.Json(type);
    private readonly LocalSchema _local = new(schema, TitleOf(schema));
    private readonly SchemaResolver<ParsedSchema> _schemas =
        new(registry, options, SchemaType.Json, Parse) { ParsesOwnSchema = true };

    public async ValueTask SerializeAsync(
        T value, IBufferWriter<byte> output, SerdeContext context, CancellationToken token)
    {
        ArrayBufferWriter<byte> payload = new();
        (context.IsKey ? Serdes.ForKeys(_json) : _json).Serialize(value, payload);
        var target = await _schemas.ForWritingAsync(context, _local, token).ConfigureAwait(false);
        if (target.Parsed!.Validate(payload.WrittenSpan) is { } error)
            throw new InvalidDataException($"the {value?.GetType().Name} does not match schema {target.Id}: {error}");
        SchemaIdPrefix.Write(target.Id, output);
        output.Write(payload.WrittenSpan);
    }

    public ValueTask<T> DeserializeAsync(ReadOnlyMemory<byte> data, SerdeContext context, CancellationToken token)
    {
        SchemaIdPrefix.Read(data.Span, context);
        return new(_json.Deserialize(data.Span[SchemaIdPrefix.Size..]));
    }

    private static ParsedSchema Parse(SchemaDefinition main, IReadOnlyDictionary<string, SchemaDefinition> others) =>
        ParsedSchema.Parse(
            SchemaFormat.Json, main.Text, [.. others.Select(each => new NamedSchema(each.Key, each.Value.Text))]);

    private static string? TitleOf(SchemaDefinition schema)
    {
        if (schema.Type != SchemaType.Json)
            throw new ArgumentException($"the schema is {schema.Type}, not Json", nameof(schema));
        try
        {
            JsonDocumentOptions lenient =
                new() { CommentHandling = JsonCommentHandling.Skip, MaxDepth = SchemaLimits.MaxSchemaDepth };
            using JsonDocument json = JsonDocument.Parse(schema.Text.TrimStart('\uFEFF'), lenient);
            return json.RootElement.ValueKind == JsonValueKind.Object
                && json.RootElement.TryGetProperty("title", out JsonElement title)
                ? title.ToString()
                : null;
        }
        catch (JsonException e)
        {
            throw new ArgumentException($"the schema is not valid JSON: {e.Message}", nameof(schema), e);
        }
    }
}
