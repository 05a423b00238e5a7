namespace Broker.Schemas;

/// <summary>The language of a schema.</summary>
public enum SchemaFormat
{
    Avro,
    Protobuf,
    Json,
}
