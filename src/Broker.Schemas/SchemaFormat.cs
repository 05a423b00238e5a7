namespace Broker.Schemas;

/// <summary>The language of a schema.</summary>
internal enum SchemaFormat
{
    Avro,
    Protobuf,
    Json,
}
