using System.Text.Json;
using Broker.Client.SchemaRegistry;
using Broker.Schemas;

namespace Broker.Workflows;

/// <summary>Connects the registry client's schemas with the parsers.</summary>
internal static class SchemaDefinitions
{
    /// <summary>As in the registry's API: AVRO, PROTOBUF or JSON.</summary>
    public static string Name(this SchemaType type) => type.ToString().ToUpperInvariant();

    public static string NameOf(CompatibilityLevel? level) => JsonNamingPolicy.SnakeCaseUpper.ConvertName($"{level}");

    /// <param name="references">All that the schema refers to, directly or not, by name.</param>
    /// <exception cref="SchemaException">The schema is invalid.</exception>
    public static ParsedSchema Parse(
        this SchemaDefinition schema, IEnumerable<KeyValuePair<string, SchemaDefinition>> references)
    {
        SchemaFormat format = schema.Type switch
        {
            SchemaType.Protobuf => SchemaFormat.Protobuf,
            SchemaType.Json => SchemaFormat.Json,
            _ => SchemaFormat.Avro,
        };
        return ParsedSchema.Parse(
            format, schema.Text, [.. references.Select(each => new NamedSchema(each.Key, each.Value.Text))]);
    }
}
