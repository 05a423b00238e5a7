namespace Broker.Client.SchemaRegistry;

/// <summary>A registered schema that another one uses.</summary>
/// <param name="Name">An Avro type's full name, a Protobuf import path, or the URL in a JSON <c>$ref</c>.</param>
/// <param name="Subject">The subject of the referenced schema.</param>
/// <param name="Version">Its version in that subject.</param>
public sealed record SchemaReference(string Name, string Subject, int Version);
