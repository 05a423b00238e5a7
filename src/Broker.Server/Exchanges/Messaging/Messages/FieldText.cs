using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Broker.Metadata.Fields;

namespace Broker.Server.Exchanges.Messaging.Messages;

/// <summary>Converts between typed message headers and the bytes of record headers.</summary>
internal static class FieldText
{
    /// <summary>False for a name that was not UTF-8, and has grown too long in decoding.</summary>
    public static bool IsName(string name) => Encoding.UTF8.GetByteCount(name) <= FieldTable.MaxNameBytes;

    public static FieldValue Parse(ReadOnlySpan<byte> bytes) =>
        FieldValue.From(Utf8.IsValid(bytes) ? FieldKind.Text : FieldKind.Bytes, bytes.ToArray());

    /// <summary>Strings and bytes as they are, other scalars as text, and tables and arrays as JSON.</summary>
    public static byte[]? Of(FieldValue value) => value.Kind switch
    {
        FieldKind.Void => null,
        FieldKind.Text or FieldKind.Bytes => value.Payload.ToArray(),
        FieldKind.Table or FieldKind.Array => JsonOf(value),
        _ => Encoding.UTF8.GetBytes(value.ToString()),
    };

    private static byte[] JsonOf(FieldValue value)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes))
            Write(json, value);
        return bytes.WrittenSpan.ToArray();
    }

    private static void Write(Utf8JsonWriter json, FieldValue value)
    {
        switch (value)
        {
            case { AsTable: { } table }:
                json.WriteStartObject();
                foreach ((string name, FieldValue each) in table.Fields)
                {
                    json.WritePropertyName(name);
                    Write(json, each);
                }

                json.WriteEndObject();
                break;
            case { Kind: FieldKind.Array }:
                json.WriteStartArray();
                foreach (FieldValue each in value.Items)
                    Write(json, each);
                json.WriteEndArray();
                break;
            case { Kind: FieldKind.Void }:
                json.WriteNullValue();
                break;
            case { Kind: not (FieldKind.Text or FieldKind.Bytes) } when double.IsFinite(value.AsDouble ?? 0):
                json.WriteRawValue(value.ToString());
                break;
            default:
                json.WriteStringValue(value.ToString());
                break;
        }
    }
}
