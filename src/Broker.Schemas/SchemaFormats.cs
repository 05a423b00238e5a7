namespace Broker.Schemas;

/// <summary>The names of formats in the registry's API, and their file extensions.</summary>
internal static class SchemaFormats
{
    /// <summary>The <c>schemaType</c> of the format: AVRO, PROTOBUF or JSON.</summary>
    public static string Name(this SchemaFormat format) => format switch
    {
        SchemaFormat.Avro => "AVRO",
        SchemaFormat.Protobuf => "PROTOBUF",
        SchemaFormat.Json => "JSON",
        _ => throw new ArgumentOutOfRangeException(nameof(format)),
    };

    /// <summary>Reads a <c>schemaType</c> in any case. A missing one means Avro, as in the registry's API.</summary>
    public static bool TryParse(string? name, out SchemaFormat format) => Found(
        name?.ToUpperInvariant() switch
        {
            null or "" or "AVRO" => SchemaFormat.Avro,
            "PROTOBUF" => SchemaFormat.Protobuf,
            "JSON" => SchemaFormat.Json,
            _ => null,
        },
        out format);

    /// <summary>The format of a file that ends in .avsc, .proto or .json.</summary>
    public static bool TryFromFileName(string path, out SchemaFormat format) => Found(
        Path.GetExtension(path).ToUpperInvariant() switch
        {
            ".AVSC" => SchemaFormat.Avro,
            ".PROTO" => SchemaFormat.Protobuf,
            ".JSON" => SchemaFormat.Json,
            _ => null,
        },
        out format);

    private static bool Found(SchemaFormat? found, out SchemaFormat format)
    {
        format = found.GetValueOrDefault();
        return found.HasValue;
    }
}
