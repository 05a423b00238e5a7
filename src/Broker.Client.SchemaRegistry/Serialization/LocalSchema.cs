namespace Broker.Client.SchemaRegistry.Serialization;

/// <summary>The schema of the values that an application sends. It is a cache key, so its hash is kept.</summary>
/// <param name="definition">Its text, and the references that the application gave.</param>
/// <param name="recordName">What the record name strategies use.</param>
/// <param name="imports">Schemas to reference, each under its name as the subject.</param>
internal sealed class LocalSchema(
    SchemaDefinition definition, string? recordName, params KeyValuePair<string, LocalSchema>[] imports)
{
    private readonly int _hash = HashCode.Combine(definition, recordName);

    public SchemaDefinition Definition => definition;

    public string? RecordName => recordName;

    public KeyValuePair<string, LocalSchema>[] Imports => imports;

    public override int GetHashCode() => _hash;

    public override bool Equals(object? obj) => ReferenceEquals(this, obj)
        || (obj is LocalSchema other && definition == other.Definition && recordName == other.RecordName
            && imports.Select(each => each.Value).SequenceEqual(other.Imports.Select(each => each.Value)));
}
