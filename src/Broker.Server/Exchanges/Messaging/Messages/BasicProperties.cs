using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;
using Broker.Metadata.Fields;
using Broker.Server.Exchanges.Services;

namespace Broker.Server.Exchanges.Messaging.Messages;

/// <summary>The properties of an AMQP 0-9-1 message, in the order of their flags.</summary>
internal enum BasicField
{
    ContentType,
    ContentEncoding,
    Headers,
    DeliveryMode,
    Priority,
    CorrelationId,
    ReplyTo,
    Expiration,
    MessageId,
    Timestamp,
    Type,
    UserId,
    AppId,
    ClusterId,
}

/// <summary>
/// A content header's property list. It keeps each field's bytes, so text that is not UTF-8 survives a change of
/// another field. Setting a text of more than 255 bytes leaves the field out. Immutable.
/// </summary>
internal sealed record BasicProperties
{
    private const int Count = (int)BasicField.ClusterId + 1;
    private const int FirstFlag = 0x8000;

    private Fields _fields;
    private FieldTable? _headers;

    public FieldTable? Headers
    {
        get => _headers;
        init => (_headers, _fields[(int)BasicField.Headers]) = (value, value?.Encoded);
    }

    public string? ContentType
    {
        get => TextOf(BasicField.ContentType);
        init => Set(BasicField.ContentType, value);
    }

    public string? CorrelationId
    {
        get => TextOf(BasicField.CorrelationId);
        init => Set(BasicField.CorrelationId, value);
    }

    public string? ReplyTo
    {
        get => TextOf(BasicField.ReplyTo);
        init => Set(BasicField.ReplyTo, value);
    }

    public string? Expiration
    {
        get => TextOf(BasicField.Expiration);
        init => Set(BasicField.Expiration, value);
    }

    public string? MessageId
    {
        get => TextOf(BasicField.MessageId);
        init => Set(BasicField.MessageId, value);
    }

    public string? UserId
    {
        get => TextOf(BasicField.UserId);
        init => Set(BasicField.UserId, value);
    }

    public byte? DeliveryMode
    {
        get => this[BasicField.DeliveryMode]?.Span[0];
        init => Set(BasicField.DeliveryMode, value is { } number ? [number] : default(byte[]));
    }

    public byte? Priority
    {
        get => this[BasicField.Priority]?.Span[0];
        init => Set(BasicField.Priority, value is { } number ? [number] : default(byte[]));
    }

    /// <summary>Seconds since 1970.</summary>
    public long? Timestamp
    {
        get => this[BasicField.Timestamp] is { } bytes ? BinaryPrimitives.ReadInt64BigEndian(bytes.Span) : null;
        init => Set(BasicField.Timestamp, value is { } seconds ? FieldValue.Of(seconds).Payload.ToArray() : null);
    }

    /// <summary>Without its length; null if it is not set.</summary>
    public ReadOnlyMemory<byte>? this[BasicField name] => _fields[(int)name];

    /// <summary>Whether the flags of a property list name a field.</summary>
    public static bool Has(ReadOnlySpan<byte> bytes, BasicField name) =>
        BinaryPrimitives.TryReadUInt16BigEndian(bytes, out ushort flags) && (flags & (FirstFlag >> (int)name)) != 0;

    /// <exception cref="ReplyException">The bytes are malformed.</exception>
    public static BasicProperties Parse(ReadOnlyMemory<byte> bytes) => TryParse(bytes) ?? throw new ReplyException(
        ReplyCode.SyntaxError, $"the message properties are malformed, or nested beyond {FieldTable.MaxDepth} levels");

    /// <summary>Refers to the bytes. Null if they are malformed.</summary>
    public static BasicProperties? TryParse(ReadOnlyMemory<byte> bytes)
    {
        if (!BinaryPrimitives.TryReadUInt16BigEndian(bytes.Span, out ushort flags) || (flags & 1) != 0)
            return null;
        var properties = new BasicProperties();
        bytes = bytes[sizeof(ushort)..];
        for (int i = 0; i < Count; i++)
        {
            if ((flags & (FirstFlag >> i)) == 0)
                continue;
            (int prefix, long length) = LayoutOf((BasicField)i);
            foreach (byte each in bytes.Span[..Math.Min(prefix, bytes.Length)])
                length = (length << 8) + each;
            if (prefix + length > bytes.Length)
                return null;
            properties._fields[i] = bytes.Slice(prefix, (int)length);
            bytes = bytes[(prefix + (int)length)..];
        }

        if (properties[BasicField.Headers] is { } encoded)
        {
            if (!FieldTable.TryParse(encoded, out FieldTable headers))
                return null;
            properties._headers = headers;
        }

        return bytes.IsEmpty ? properties : null;
    }

    /// <param name="text">At most 255 bytes, for a field that is a short string.</param>
    public BasicProperties With(BasicField name, byte[] text)
    {
        BasicProperties copy = this with { };
        copy.Set(name, text);
        return copy;
    }

    public byte[] ToBytes()
    {
        var list = new ArrayBufferWriter<byte>();
        Span<byte> length = stackalloc byte[sizeof(int)];
        int flags = 0;
        for (int i = 0; i < Count; i++)
        {
            if (_fields[i] is not { } value)
                continue;
            flags |= FirstFlag >> i;
            BinaryPrimitives.WriteInt32BigEndian(length, value.Length);
            list.Write(length[^LayoutOf((BasicField)i).Prefix..]);
            list.Write(value.Span);
        }

        return [(byte)(flags >> 8), (byte)(flags & 0xff), .. list.WrittenSpan];
    }

    public bool Equals(BasicProperties? other) => other is not null && ToBytes().SequenceEqual(other.ToBytes());

    public override int GetHashCode() => ToBytes().Length;

    /// <summary>The bytes of a field's length, or else its fixed size.</summary>
    private static (int Prefix, int Size) LayoutOf(BasicField name) => name switch
    {
        BasicField.Headers => (sizeof(int), 0),
        BasicField.DeliveryMode or BasicField.Priority => (0, 1),
        BasicField.Timestamp => (0, sizeof(long)),
        _ => (1, 0),
    };

    private string? TextOf(BasicField name) => this[name] is { } bytes ? Encoding.UTF8.GetString(bytes.Span) : null;

    private void Set(BasicField name, string? text) => Set(name, text is null ? null : Encoding.UTF8.GetBytes(text));

    private void Set(BasicField name, byte[]? bytes) =>
        _fields[(int)name] = bytes is { Length: <= byte.MaxValue } ? bytes : default(ReadOnlyMemory<byte>?);

    [InlineArray(Count)]
    private struct Fields
    {
        private ReadOnlyMemory<byte>? _first;
    }
}
