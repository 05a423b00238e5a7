namespace Broker.Interop.Tests.Schemas;

/// <summary>The topics of <see cref="SchemaRegistryTests"/>, by their names.</summary>
internal enum SchemaTopic
{
    Avro,
    Protobuf,

    /// <summary>Confluent's .NET serializer registers draft-04 schemas. The others use the latest version.</summary>
    JsonByConfluent,

    /// <summary>Our serde registers the schemas that it derives. The others use the latest version.</summary>
    JsonBySdk,
}
