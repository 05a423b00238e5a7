namespace Broker.Client.SchemaRegistry;

/// <summary>A version of a subject with its schema's id, but without the text.</summary>
public sealed record ListedVersion(string Subject, int Version, int Id)
{
    /// <summary>Other names of the subject. Empty if the registry has no aliases, or does not list them.</summary>
    public IReadOnlyList<string> Aliases { get; init; } = [];
}
