using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization.Metadata;

namespace Broker.Client.SchemaRegistry.Json;

/// <summary>
/// JSON Schema serdes with the same framing as Confluent's. They validate each value before it is sent. Reading uses
/// System.Text.Json alone, without the registry. They are thread-safe and cache their schemas, so create each one once.
/// </summary>
public static class JsonSchemaSerdes
{
    private const string UsesReflection = "Pass a source-generated JsonTypeInfo when trimming or using Native AOT.";

    /// <summary>A serde with source-generated metadata, which works under Native AOT.</summary>
    /// <param name="registry">The registry's client.</param>
    /// <param name="type">Converts values to and from JSON.</param>
    /// <param name="schema">The schema and its references. Default: <see cref="SchemaOf"/>.</param>
    /// <param name="options">How to find the id to write.</param>
    /// <exception cref="ArgumentException">The schema is not JSON.</exception>
    public static IAsyncSerde<T> For<T>(
        ISchemaRegistryClient registry,
        JsonTypeInfo<T> type,
        SchemaDefinition? schema = null,
        SchemaSerdeOptions? options = null) =>
        new JsonSchemaSerde<T>(registry, options, type, schema ?? SchemaOf(type));

    /// <summary>A serde that uses reflection, and camel-case property names.</summary>
    /// <inheritdoc cref="For{T}(ISchemaRegistryClient, JsonTypeInfo{T}, SchemaDefinition, SchemaSerdeOptions)"/>
    [RequiresUnreferencedCode(UsesReflection)]
    [RequiresDynamicCode(UsesReflection)]
    public static IAsyncSerde<T> For<T>(
        ISchemaRegistryClient registry, SchemaDefinition? schema = null, SchemaSerdeOptions? options = null)
    {
        JsonSerializerOptions json =
            new() { PropertyNamingPolicy = JsonNamingPolicy.CamelCase, PropertyNameCaseInsensitive = true };
        json.MakeReadOnly(populateMissingResolver: true);
        return For(registry, (JsonTypeInfo<T>)json.GetTypeInfo(typeof(T)), schema, options);
    }

    /// <summary>
    /// The schema that describes a type, with the type's name as its title. Its objects allow no other properties, so
    /// that adding an optional one is backward compatible.
    /// </summary>
    public static SchemaDefinition SchemaOf(JsonTypeInfo type)
    {
        JsonNode schema = type.GetJsonSchemaAsNode(
            new() { TreatNullObliviousAsNonNullable = true, TransformSchemaNode = CloseObject });
        JsonObject root = schema as JsonObject ?? [];
        root.Insert(0, "title", type.Type.Name);
        return new(SchemaType.Json, root.ToJsonString());
    }

    private static JsonNode CloseObject(JsonSchemaExporterContext context, JsonNode schema)
    {
        if (schema is JsonObject keywords && keywords.ContainsKey("properties") && !keywords.ContainsKey("anyOf")
            && !context.TypeInfo.Properties.Any(property => property.IsExtensionData))
        {
            keywords.TryAdd("additionalProperties", false);
        }

        return schema;
    }
}
