namespace Broker.Schemas;

/// <summary>Which differences <see cref="ParsedSchema.IdentityOf"/> ignores besides those of spelling.</summary>
[Flags]
internal enum SchemaMatch
{
    None = 0,

    /// <summary>The order of whatever the normalized form sorts.</summary>
    Normalized = 1,

    /// <summary>What code generators add or drop: Java's string hints, and options that only protoc reads.</summary>
    Generated = 2,

    /// <summary>
    /// Identifies the text that Confluent's Java library makes of the schema, which can mean something else: a use of
    /// an Avro name has no logical type, and a normalized Protobuf enum starts with its lowest number.
    /// </summary>
    Rewritten = 4,
}
