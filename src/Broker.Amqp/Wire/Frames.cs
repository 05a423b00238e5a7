using System.Buffers.Binary;
using Microsoft.Azure.Amqp;
using Microsoft.Azure.Amqp.Framing;

namespace Broker.Amqp.Wire;

/// <param name="Command">Null for a heartbeat.</param>
/// <param name="Payload">A slice of the receive buffer.</param>
internal readonly record struct InboundFrame(
    bool IsSasl, ushort Channel, AmqpDescribed? Command, ArraySegment<byte> Payload);

/// <summary>Reads and writes frames. The codec library handles their performatives.</summary>
internal static class Frames
{
    public const int HeaderBytes = 8;
    public const int MinFrameBytes = 512;
    public const int MaxFrameBytes = 64 << 10;

    /// <summary>The most that <see cref="WriteTransfer"/> puts before a payload.</summary>
    public const int TransferOverhead = 48;

    public static ReadOnlySpan<byte> AmqpHeader => "AMQP\0\u0001\0\0"u8;

    public static ReadOnlySpan<byte> SaslHeader => "AMQP\u0003\u0001\0\0"u8;

    /// <summary>The size of the frame with this header.</summary>
    /// <exception cref="AmqpFault">The header is invalid.</exception>
    public static int SizeOf(ReadOnlySpan<byte> header)
    {
        uint size = BinaryPrimitives.ReadUInt32BigEndian(header);
        if (size > MaxFrameBytes)
            throw new AmqpFault(AmqpFault.FramingError, $"A frame has {size} bytes; the maximum is {MaxFrameBytes}.");
        if (header[4] < 2 || header[4] * 4 > size || header[5] > 1)
            throw new AmqpFault(AmqpFault.FramingError, "A frame has an invalid size, data offset or type.");
        return (int)size;
    }

    /// <param name="frame">A whole frame whose header passed <see cref="SizeOf"/>.</param>
    /// <exception cref="AmqpFault">The frame is malformed.</exception>
    public static InboundFrame Read(ArraySegment<byte> frame)
    {
        ArraySegment<byte> body = frame.Slice(frame[4] * 4);
        int length = body.Count == 0 ? 0 : TypeValidator.Measure(body, isDecoded: true);
        return new(
            frame[5] == 1,
            BinaryPrimitives.ReadUInt16BigEndian(frame.AsSpan(6)),
            length == 0 ? null : Decode(body.Slice(0, length)),
            body.Slice(length));
    }

    /// <param name="value">A value that passed the validator.</param>
    /// <exception cref="AmqpFault">It is not a type of the protocol, or its fields are invalid.</exception>
    public static AmqpDescribed Decode(ArraySegment<byte> value)
    {
        try
        {
            return AmqpCodec.DecodeAmqpDescribed(new ByteBuffer(value))
                ?? throw new FormatException("The value is null.");
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // The library reports a field of the wrong type with many kinds of exception.
            throw AmqpFault.Malformed($"A performative is invalid: {failure.Message}");
        }
    }

    /// <summary>A null command writes a heartbeat.</summary>
    public static void Write(WireBuffer into, ushort channel, AmqpDescribed? command, bool isSasl = false)
    {
        int start = Begin(into, channel, isSasl);
        if (command is not null)
        {
            using var encoded = new ByteBuffer(command.EncodeSize, autoGrow: true);
            command.Encode(encoded);
            into.Raw(encoded.Buffer.AsSpan(encoded.Offset, encoded.Length));
        }

        End(into, start);
    }

    /// <summary>Writes one frame of a delivery, with its id as its tag.</summary>
    public static void WriteTransfer(
        WireBuffer into, ushort channel, uint handle, uint id, bool isSettled, bool hasMore, ReadOnlySpan<byte> payload)
    {
        int start = Begin(into, channel, isSasl: false);
        int list = into.Begin(0x14);
        into.UInt(handle);
        into.UInt(id);
        into.Raw(0xa0, 4, (byte)(id >> 24), (byte)(id >> 16), (byte)(id >> 8), (byte)id, 0x43);
        into.Boolean(isSettled);
        into.Boolean(hasMore);
        into.End(list, 6);
        into.Raw(payload);
        End(into, start);
    }

    private static int Begin(WireBuffer into, ushort channel, bool isSasl)
    {
        into.Raw(0, 0, 0, 0, 2, isSasl ? (byte)1 : (byte)0, (byte)(channel >> 8), (byte)channel);
        return into.Length - HeaderBytes;
    }

    private static void End(WireBuffer into, int start) =>
        BinaryPrimitives.WriteInt32BigEndian(into.Written.AsSpan(start), into.Length - start);
}
