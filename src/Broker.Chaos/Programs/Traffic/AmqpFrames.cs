using System.Buffers.Binary;
using System.Text;
using Broker.Amqp.Wire;
using Broker.Chaos.Programs.Traces;

namespace Broker.Chaos.Programs.Traffic;

/// <summary>The descriptor codes of the AMQP 1.0 types that the proxy reads or writes.</summary>
internal enum AmqpType : byte
{
    None = 0,
    Begin = 0x11,
    Attach = 0x12,
    Transfer = 0x14,
    Disposition = 0x15,
    Error = 0x1d,
    Accepted = 0x24,
    Rejected = 0x25,
    Released = 0x26,
    Modified = 0x27,
    Declare = 0x31,
    Discharge = 0x32,
    TransactionalState = 0x34,
    ApplicationProperties = 0x74,
    Data = 0x75,
    AmqpValue = 0x77,
}

/// <summary>Reads AMQP 1.0 frames with the broker's reader, and encodes the two frames of a rejection.</summary>
internal static class AmqpFrames
{
    private const int MaxDescriptors = 16;
    private const byte Null = 0x40;
    private const byte True = 0x41;
    private const byte False = 0x42;

    public static ushort ChannelOf(byte[] frame) => BinaryPrimitives.ReadUInt16BigEndian(frame.AsSpan(6));

    /// <summary>Null for a heartbeat or a SASL frame.</summary>
    public static Encoded PerformativeOf(byte[] frame, out ReadOnlySpan<byte> payload)
    {
        ReadOnlySpan<byte> body = frame.AsSpan(frame[4] * 4);
        Encoded performative = body.IsEmpty || frame[5] != 0 ? default : First(body);
        payload = body[performative.Bytes.Length..];
        return performative;
    }

    /// <summary>A descriptor is a code, or a name such as amqp:transactional-state:list.</summary>
    public static AmqpType TypeOf(Encoded value) => (value.IsDescribed ? value.Descriptor.Scalar : null) switch
    {
        long code and <= byte.MaxValue => (AmqpType)code,
        string symbol when symbol.Replace("-", "", StringComparison.Ordinal).Split(':') is ["amqp", var name, _]
            && Enum.TryParse(name, ignoreCase: true, out AmqpType type) => type,
        _ => AmqpType.None,
    };

    /// <summary>The content of a message's first section of this type, or null.</summary>
    public static Encoded SectionOf(ReadOnlySpan<byte> message, AmqpType type)
    {
        while (!message.IsEmpty && First(message) is { IsDescribed: true } section)
        {
            if (TypeOf(section) == type)
                return section.Described;
            message = message[section.Bytes.Length..];
        }

        return default;
    }

    public static DeliveredRecord RecordOf(byte[] message)
    {
        Encoded body = SectionOf(message, AmqpType.Data);
        body = body.IsNull ? SectionOf(message, AmqpType.AmqpValue) : body;
        return new(null, BytesOf(body), name =>
            SectionOf(message, AmqpType.ApplicationProperties).Find(Encoding.UTF8.GetBytes(name)) is
            { IsNull: false } value ? Encoding.UTF8.GetString(BytesOf(value)) : null);
    }

    /// <summary>A transfer that makes the broker discard a delivery, but still counts for flow control.</summary>
    public static byte[] Abort(ushort channel, long handle, long id) => Frame(channel, List(
        AmqpType.Transfer, UInt(handle), UInt(id), [Null], [Null], [Null], [False], [Null], [Null], [Null], [True]));

    public static byte[] Rejection(ushort channel, long id)
    {
        byte[] error = List(
            AmqpType.Error, Text(0xa3, "amqp:resource-limit-exceeded"), Text(0xa1, ProgramTraffic.RejectionText));
        return Frame(
            channel, List(AmqpType.Disposition, [True], UInt(id), UInt(id), [True], List(AmqpType.Rejected, error)));
    }

    /// <summary>Null if descriptors nest too deeply for the reader, which recurses into them.</summary>
    private static Encoded First(ReadOnlySpan<byte> bytes)
    {
        for (int at = 0, missing = 1, descriptors = 0; missing > 0;)
        {
            if (bytes[at] != 0)
                (at, missing) = (at + Encoded.First(bytes[at..]).Bytes.Length, missing - 1);
            else if (++descriptors <= MaxDescriptors)
                (at, missing) = (at + 1, missing + 1);
            else
                return default;
        }

        return Encoded.First(bytes);
    }

    private static byte[] BytesOf(Encoded value) =>
        value.IsBinary || value.IsText ? value.Content.ToArray() : Encoding.UTF8.GetBytes($"{value.Integer}");

    private static byte[] Frame(ushort channel, byte[] body) =>
        [.. UInt(body.Length + 8).AsSpan(1), 2, 0, (byte)(channel >> 8), (byte)channel, .. body];

    private static byte[] List(AmqpType type, params byte[][] fields)
    {
        byte[] content = [(byte)fields.Length, .. fields.SelectMany(field => field)];
        return [0, 0x53, (byte)type, 0xc0, checked((byte)content.Length), .. content];
    }

    private static byte[] UInt(long value) =>
        [0x70, (byte)(value >> 24), (byte)(value >> 16), (byte)(value >> 8), (byte)value];

    private static byte[] Text(byte code, string text) => [code, (byte)text.Length, .. Encoding.ASCII.GetBytes(text)];
}
