namespace Broker.Client.SchemaRegistry;

/// <summary>The format of a schema.</summary>
public enum SchemaType
{
    /// <summary>Apache Avro.</summary>
    Avro,

    /// <summary>Protocol Buffers: the text of a <c>.proto</c> file, or its descriptor in Base64.</summary>
    Protobuf,

    /// <summary>JSON Schema.</summary>
    Json,
}
