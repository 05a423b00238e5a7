namespace Broker.Schemas.Records;

/// <summary>The schema with which to encode JSON: an id, or a subject's version. Both null: the topic's.</summary>
/// <param name="Version">Null for the latest.</param>
/// <param name="Message">The Protobuf message; null for the first.</param>
internal sealed record SchemaChoice(int? Id = null, string? Subject = null, int? Version = null, string? Message = null)
{
    /// <summary>Why the choice is invalid, or null.</summary>
    public string? Problem =>
        Id is not null && (Subject is not null || Version is not null) ? "a schema id excludes a subject and a version"
        : Id < 1 || Version < 1 ? "schema ids and versions start at 1"
        : Subject is "" ? "the subject is empty"
        : null;
}
