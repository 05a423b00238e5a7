namespace Broker.Client.SchemaRegistry;

/// <summary>A schema's text and references. Definitions are equal if their type, text and references are.</summary>
public sealed record SchemaDefinition(SchemaType Type, string Text)
{
    /// <summary>The schemas that the text names directly.</summary>
    public IReadOnlyList<SchemaReference> References { get; init; } = [];

    /// <inheritdoc/>
    public bool Equals(SchemaDefinition? other) =>
        other is not null && Type == other.Type && Text == other.Text && References.SequenceEqual(other.References);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Type, Text, References.Count);
}
