using System.Buffers.Binary;
using System.Text.Json;
using System.Text.Unicode;
using Broker.Amqp.Connections;
using Broker.Amqp.Wire;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Exchanges.Services;

namespace Broker.Amqp.Rabbit;

/// <summary>Encodes one frame in the connection's output. End each chain of fields with a Send method.</summary>
internal readonly ref struct FrameWriter
{
    private readonly FrameStream _stream;
    private readonly ushort _channel;
    private readonly int _payloadAt;

    public FrameWriter(FrameStream stream, ushort channel, FrameKind kind)
    {
        stream.Output.Raw((byte)kind, (byte)(channel >> 8), (byte)channel, 0, 0, 0, 0);
        (_stream, _channel, _payloadAt) = (stream, channel, stream.Output.Length);
    }

    public FrameWriter(FrameStream stream, ushort channel, Method method)
        : this(stream, channel, FrameKind.Method) => UInt32((uint)method);

    private WireBuffer Output => _stream.Output;

    public FrameWriter Raw(params scoped ReadOnlySpan<byte> bytes)
    {
        Output.Raw(bytes);
        return this;
    }

    public FrameWriter Bit(bool value) => Raw(value ? (byte)1 : (byte)0);

    public FrameWriter UInt16(ushort value) => Raw((byte)(value >> 8), (byte)value);

    public FrameWriter UInt32(long value)
    {
        BinaryPrimitives.WriteUInt32BigEndian(Output.Append(4), uint.CreateSaturating(value));
        return this;
    }

    public FrameWriter UInt64(ulong value)
    {
        BinaryPrimitives.WriteUInt64BigEndian(Output.Append(8), value);
        return this;
    }

    /// <summary>Cuts a longer text after the last character that fits into 255 bytes.</summary>
    public FrameWriter ShortString(string text)
    {
        Span<byte> space = Output.Append(1 + byte.MaxValue);
        Utf8.FromUtf16(text, space[1..], out _, out int length);
        space[0] = (byte)length;
        Output.Length -= byte.MaxValue - length;
        return this;
    }

    public FrameWriter LongString(scoped ReadOnlySpan<byte> bytes) => UInt32(bytes.Length).Raw(bytes);

    /// <summary>The fields of a close. Clients match the name of the code in its text.</summary>
    public FrameWriter Error(ReplyException error, Method cause) => UInt16((ushort)error.Code)
        .ShortString($"{JsonNamingPolicy.SnakeCaseUpper.ConvertName($"{error.Code}")} - {error.Message}")
        .UInt32((uint)cause);

    public void Send()
    {
        End();
        _stream.Flush();
    }

    /// <summary>Ends the method, and adds the frames of its content.</summary>
    public void Send(BasicMessage content, int maxFrameBytes)
    {
        End();
        ReadOnlySpan<byte> body = content.Body.Span;
        new FrameWriter(_stream, _channel, FrameKind.Header)
            .UInt16(RabbitFrames.ContentClass).UInt16(0).UInt64((ulong)body.Length).Raw(content.Properties.Span).End();

        // The buffer grows once, however many frames follow.
        int part = maxFrameBytes - RabbitFrames.Overhead, start = Output.Length;
        Output.Append(body.Length + (((body.Length / part) + 1) * RabbitFrames.Overhead));
        Output.Length = start;
        for (int at = 0; at < body.Length; at += part)
            new FrameWriter(_stream, _channel, FrameKind.Body).Raw(body[at..Math.Min(at + part, body.Length)]).End();
        _stream.Flush();
    }

    private void End()
    {
        BinaryPrimitives.WriteInt32BigEndian(Output.Written.AsSpan(_payloadAt - 4), Output.Length - _payloadAt);
        Output.Append(1)[0] = RabbitFrames.End;
    }
}
