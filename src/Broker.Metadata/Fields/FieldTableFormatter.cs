using System.Buffers;
using MessagePack;
using MessagePack.Formatters;

namespace Broker.Metadata.Fields;

/// <summary>Stores a field table as its encoded bytes.</summary>
internal sealed class FieldTableFormatter : IMessagePackFormatter<FieldTable>
{
    public void Serialize(ref MessagePackWriter writer, FieldTable value, MessagePackSerializerOptions options) =>
        writer.Write(value.Encoded.Span);

    public FieldTable Deserialize(ref MessagePackReader reader, MessagePackSerializerOptions options) =>
        reader.ReadBytes() is { } bytes && FieldTable.TryParse(bytes.ToArray(), out FieldTable table)
            ? table
            : throw new MessagePackSerializationException("A field table is malformed.");
}
