using Broker.Schemas;

namespace Broker.SchemaRegistry;

/// <param name="Metadata">A JSON object that the registry stores for clients, or null.</param>
internal sealed record SchemaInfo(
    int Id, SchemaFormat Format, string Text, IReadOnlyList<ReferenceInfo> References, string? Metadata);

internal sealed record ReferenceInfo(string Name, string Subject, int Version);

internal sealed record VersionInfo(string Subject, int Version, bool IsDeleted, SchemaInfo Schema);

/// <summary>A schema as a client sends it.</summary>
internal sealed record SchemaRequest(SchemaFormat Format, string Text)
{
    public IReadOnlyList<ReferenceInfo> References { get; init; } = [];

    public string? Metadata { get; init; }

    /// <summary>False uses the subject's config.</summary>
    public bool Normalize { get; init; }

    /// <summary>For imports.</summary>
    public int? Id { get; init; }

    public int? Version { get; init; }
}

/// <summary>Whether soft-deleted subjects and versions count.</summary>
internal enum Deleted
{
    Exclude,
    Include,
    Only,
}
