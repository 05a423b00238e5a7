namespace Broker.Metadata;

/// <summary>How much of a record's key or value the broker checks against the schema registry.</summary>
internal enum SchemaValidation
{
    None,

    /// <summary>It starts with the id of a schema that is registered under its subject.</summary>
    Id,

    /// <summary>The id, and that the remaining bytes conform to that schema.</summary>
    Payload,
}
