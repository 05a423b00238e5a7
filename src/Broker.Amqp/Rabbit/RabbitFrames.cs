using System.Buffers.Binary;
using Broker.Server.Exchanges.Services;

namespace Broker.Amqp.Rabbit;

internal enum FrameKind : byte
{
    Method = 1,
    Header = 2,
    Body = 3,
    Heartbeat = 8,
}

/// <param name="Payload">A slice of the receive buffer.</param>
internal readonly record struct RabbitFrame(FrameKind Kind, ushort Channel, ArraySegment<byte> Payload)
{
    public Method Method =>
        Kind == FrameKind.Method ? (Method)BinaryPrimitives.ReadInt32BigEndian(Payload) : Method.None;

    /// <summary>What follows the ids of a method, or the class and weight of a content header.</summary>
    /// <remarks>Not public, because the generated ToString cannot print a ref struct.</remarks>
    internal FieldReader Fields => new(Payload.AsSpan(sizeof(int)));
}

/// <summary>Finds the frames of AMQP 0-9-1. A malformed one is a <see cref="ReplyException"/>.</summary>
internal static class RabbitFrames
{
    public const int HeaderBytes = 7;
    public const int Overhead = HeaderBytes + 1;
    public const int MinFrameBytes = 4096;
    public const int MaxFrameBytes = 128 << 10;
    public const byte End = 0xce;

    /// <summary>Only the class basic has content.</summary>
    public const ushort ContentClass = 60;

    /// <summary>Older versions of py-amqp send the header of 0-9.</summary>
    public static bool IsProtocolHeader(ReadOnlySpan<byte> header) =>
        header.StartsWith("AMQP"u8) && header[4..] is [0, 0, 9, 1] or [1, 1, 0, 9];

    /// <param name="maxBytes">As in RabbitMQ, it limits the payload: some clients do not count the overhead.</param>
    public static int SizeOf(ReadOnlySpan<byte> header, int maxBytes)
    {
        uint size = BinaryPrimitives.ReadUInt32BigEndian(header[3..]);
        bool isValid = (FrameKind)header[0] switch
        {
            FrameKind.Method or FrameKind.Header => size >= sizeof(int),
            FrameKind.Heartbeat => size == 0,
            var kind => kind == FrameKind.Body,
        };
        return size > maxBytes ? throw Malformed($"a frame has {size} bytes, and frame_max is {maxBytes}")
            : isValid ? (int)size + Overhead
            : throw Malformed($"a frame of type {header[0]} has an invalid type or size");
    }

    /// <param name="frame">A whole frame whose header passed <see cref="SizeOf"/>.</param>
    public static RabbitFrame Read(ArraySegment<byte> frame) => frame[^1] == End
        ? new((FrameKind)frame[0], BinaryPrimitives.ReadUInt16BigEndian(frame.AsSpan(1)), frame[HeaderBytes..^1])
        : throw Malformed("invalid frame end marker; do not share a connection between threads or processes");

    public static ReplyException Malformed(string text) => new(ReplyCode.FrameError, text);
}
