namespace Broker.Schemas;

/// <summary>
/// The record header in which Confluent's serializers can put a schema GUID instead of the <see cref="WireFormat"/>
/// prefix. It is not supported. The payload of such a record may look like a prefix, so check for the header first.
/// </summary>
internal static class GuidHeader
{
    /// <summary>The header's name for a key or a value.</summary>
    public static string Name(bool isKey) => isKey ? "__key_schema_id" : "__value_schema_id";

    /// <summary>The header's name in UTF-8.</summary>
    public static ReadOnlySpan<byte> Utf8Name(bool isKey) => isKey ? "__key_schema_id"u8 : "__value_schema_id"u8;

    /// <summary>The cause and the remedy, to follow a subject such as "the value".</summary>
    public static string Explain(bool isKey) =>
        $"has its schema in the header {Name(isKey)}, which is not supported. Configure the serializer to write the "
        + "schema id as a prefix, which is its default, and do not copy that header from other records.";
}
