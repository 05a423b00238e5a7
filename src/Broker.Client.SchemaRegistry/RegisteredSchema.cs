namespace Broker.Client.SchemaRegistry;

/// <summary>One version of a subject.</summary>
/// <param name="Subject">The subject's name.</param>
/// <param name="Version">Counts from 1 within the subject.</param>
/// <param name="Id">Identifies the schema in the whole registry, and in records.</param>
/// <param name="Schema">The schema's text and references.</param>
public sealed record RegisteredSchema(string Subject, int Version, int Id, SchemaDefinition Schema)
{
    /// <summary>The version's <c>metadata</c> as JSON, if it has any. An import sends it back.</summary>
    public string? Metadata { get; init; }

    /// <summary>The version's <c>ruleSet</c> as JSON, if it has one. The serdes do not run rules.</summary>
    public string? RuleSet { get; init; }
}
