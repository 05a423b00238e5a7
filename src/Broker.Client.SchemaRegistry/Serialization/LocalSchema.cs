namespace Broker.Client.SchemaRegistry.Serialization;

/// <summary>The schema of the values that an application sends. It is a cache key, so its hash is kept.</summary>
/// <param name="definition">Its text, and the references that the application gave.</param>
/// <param name="recordName">What the record name strategies use.</param>
/// <param name="imports">Schemas to reference, each under its name as the subject.</param>
public sealed class LocalSchema(
    SchemaDefinition definition, string? recordName, params KeyValuePair<string, LocalSchema>[] imports)
{
    private readonly int _hash = HashCode.Combine(definition, recordName);

    /// <summary>The text and the explicit references.</summary>
    public SchemaDefinition Definition => definition;

    /// <summary>The name for the record name strategies; null if the schema has none.</summary>
    public string? RecordName => recordName;

    /// <summary>The schemas to reference, by subject. Do not modify the array.</summary>
    public KeyValuePair<string, LocalSchema>[] Imports => imports;

    /// <inheritdoc/>
    public override int GetHashCode() => _hash;

    /// <inheritdoc/>
    public override bool Equals(object? obj) => ReferenceEquals(this, obj)
        || (obj is LocalSchema other && definition == other.Definition && recordName == other.RecordName
            && imports.Select(each => each.Value).SequenceEqual(other.Imports.Select(each => each.Value)));
}
