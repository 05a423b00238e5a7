namespace Broker.Schemas;

/// <summary>The limits on schemas and payloads. <see cref="WorkBudget"/> limits the work of validation.</summary>
internal static class SchemaLimits
{
    /// <summary>UTF-8 bytes of one schema, as given and in its canonical form.</summary>
    public const int MaxSchemaBytes = 1 << 20;

    /// <summary>Direct and indirect references of a schema.</summary>
    public const int MaxReferences = 2_000;

    /// <summary>UTF-8 bytes of a schema and all its references.</summary>
    public const int MaxTotalBytes = 4 << 20;

    /// <summary>Nested objects and arrays in the text of an Avro or JSON schema.</summary>
    public const int MaxSchemaDepth = 128;

    /// <summary>Nested Protobuf declarations, and JSON subschemas that apply to the same value in a chain.</summary>
    public const int MaxDeclarationDepth = 32;

    /// <summary>Types, fields, enum values, options and subschemas of a schema and its references.</summary>
    public const int MaxDefinitions = 50_000;

    /// <summary>Estimated memory of the definitions of a schema and its references.</summary>
    public const int MaxModelBytes = 64 << 20;

    /// <summary>Characters of a full name or a URL.</summary>
    public const int MaxNameLength = 512;

    /// <summary>Different regular expressions of a JSON schema and its references.</summary>
    public const int MaxPatterns = 1_000;

    /// <summary>Characters of a regular expression.</summary>
    public const int MaxPatternLength = 4_096;

    /// <summary>Milliseconds for one attempt to match a regular expression.</summary>
    public const int MaxPatternMilliseconds = 100;

    /// <summary>Nested records, messages, objects, arrays and maps in a payload.</summary>
    public const int MaxPayloadDepth = 100;

    /// <summary>Nesting of a payload's JSON form, in which a union or a repeated field adds a level.</summary>
    public const int MaxJsonDepth = 256;

    /// <summary>Values in a JSON document.</summary>
    public const int MaxJsonValues = 1_000_000;

    /// <summary>Bytes that one conversion to or from JSON may produce.</summary>
    public const int MaxConvertedBytes = 32 << 20;

    /// <summary>Steps of one compatibility check.</summary>
    public const int MaxCompatibilitySteps = 4_000_000;

    /// <summary>Incompatibilities that one check reports.</summary>
    public const int MaxIncompatibilities = 100;
}
