namespace Broker.Client.SchemaRegistry.Serialization;

/// <summary>Parses a schema, given the schemas that it references directly or indirectly, by name.</summary>
public delegate T SchemaParser<out T>(
    SchemaDefinition schema, IReadOnlyDictionary<string, SchemaDefinition> references);
