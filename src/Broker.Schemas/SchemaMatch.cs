namespace Broker.Schemas;

/// <summary>Which differences <see cref="ParsedSchema.IdentityOf"/> ignores besides those of spelling.</summary>
[Flags]
public enum SchemaMatch
{
    None = 0,

    /// <summary>The order of whatever the normalized form sorts.</summary>
    Normalized = 1,

    /// <summary>What code generators add or drop: Java's string hints, and options that only protoc reads.</summary>
    Generated = 2,
}
