namespace Broker.Schemas;

/// <summary>A schema that another one refers to.</summary>
/// <param name="Name">The name of the reference: an Avro full name, an import path or the URL in a $ref.</param>
/// <param name="Text">The referenced schema, in the same format.</param>
internal sealed record NamedSchema(string Name, string Text);
