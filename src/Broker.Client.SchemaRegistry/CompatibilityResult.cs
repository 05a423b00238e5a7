namespace Broker.Client.SchemaRegistry;

/// <summary>The result of a compatibility check.</summary>
/// <param name="IsCompatible">Whether the subject's compatibility level allows the schema.</param>
/// <param name="Messages">The registry's reasons if it does not.</param>
public sealed record CompatibilityResult(bool IsCompatible, IReadOnlyList<string> Messages)
{
    /// <summary>The same reasons by field. Empty with Confluent's registry.</summary>
    public IReadOnlyList<SchemaIncompatibility> Incompatibilities { get; init; } = [];
}
