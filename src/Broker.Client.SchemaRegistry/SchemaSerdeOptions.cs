namespace Broker.Client.SchemaRegistry;

/// <summary>How a serde finds the schema id to write. Reading needs no options. Immutable.</summary>
public sealed record SchemaSerdeOptions
{
    /// <summary>Default <see cref="SubjectNameStrategy.Topic"/>.</summary>
    public SubjectNameStrategy SubjectNameStrategy { get; init; }

    /// <summary>One subject for all records, instead of <see cref="SubjectNameStrategy"/>.</summary>
    public string? Subject { get; init; }

    /// <summary>Default <see cref="SchemaSelection.Register"/>.</summary>
    public SchemaSelection Selection { get; init; }

    /// <summary>Whether the registry normalizes a schema before it registers or looks it up. Default false.</summary>
    public bool Normalize { get; init; }
}
