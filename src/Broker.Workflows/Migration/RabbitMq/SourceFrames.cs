using System.Buffers.Binary;
using System.Text;
using Broker.Amqp.Rabbit;

namespace Broker.Workflows.Migration.RabbitMq;

/// <summary>A message that the source has delivered, and that returns to it unless it is acknowledged.</summary>
internal sealed record SourceMessage(ulong Tag, ImportedMessage Head, int PropertyBytes, byte[] Body)
{
    /// <summary>As a record. The properties are stored twice: as they are, and as text.</summary>
    public int Bytes => Body.Length + (3 * PropertyBytes) + 256;
}

/// <summary>A method from the source, with those of its fields that a move uses.</summary>
internal sealed record SourceReply(Method Method)
{
    /// <summary>The reply code of a close, the ready messages of a queue, or the largest frame.</summary>
    public uint Number { get; init; }

    public uint Consumers { get; init; }

    /// <summary>The reply text of a close, or the server's product.</summary>
    public string? Text { get; init; }

    public SourceMessage? Message { get; init; }
}

/// <summary>
/// The client's side of AMQP 0-9-1 framing. Properties stay bytes, because a client library changes what it decodes:
/// text that is not UTF-8, empty arrays and tables, and properties that are 0.
/// </summary>
internal static class SourceFrames
{
    /// <summary>RabbitMQ's largest message. It does not split properties, so this also bounds a frame.</summary>
    private const int MaxBytes = 512 << 20;

    public static byte[] Of(FrameKind kind, byte channel, ReadOnlySpan<byte> payload) =>
        [(byte)kind, 0, channel, .. Number((ulong)payload.Length, 4), .. payload, RabbitFrames.End];

    /// <summary>Methods of the class connection are on channel 0, and all others on channel 1.</summary>
    public static byte[] Of(Method method, params ReadOnlySpan<byte> fields) => Of(
        FrameKind.Method, method < Method.ChannelOpen ? (byte)0 : (byte)1, [.. Number((ulong)method, 4), .. fields]);

    public static byte[] Content(byte[] properties, byte[] body, int maxFrameBytes) =>
    [
        .. Of(
            FrameKind.Header, 1,
            [.. Number(RabbitFrames.ContentClass, 2), 0, 0, .. Number((ulong)body.Length, 8), .. properties]),
        .. body.Chunk(maxFrameBytes - RabbitFrames.Overhead).SelectMany(part => Of(FrameKind.Body, 1, part)),
    ];

    public static byte[] Number(ulong value, int bytes)
    {
        byte[] all = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(all, value);
        return all[^bytes..];
    }

    public static byte[] ShortString(string text) => Encoding.UTF8.GetBytes(text) is { Length: <= 255 } bytes
        ? [(byte)bytes.Length, .. bytes]
        : throw new FormatException("a queue or vhost has a name of at most 255 bytes");

    public static byte[] LongString(ReadOnlySpan<byte> bytes) => [.. Number((ulong)bytes.Length, 4), .. bytes];

    /// <summary>Reads the next method with its content.</summary>
    /// <param name="onFrame">Called for every frame, including heartbeats.</param>
    public static async Task<SourceReply> ReadAsync(Stream stream, Action onFrame, CancellationToken token)
    {
        RabbitFrame frame = await NextAsync(FrameKind.Method);
        if (frame.Method is not (Method.BasicDeliver or Method.BasicGetOk or Method.BasicReturn))
            return Decode(frame);
        ArraySegment<byte> header = (await NextAsync(FrameKind.Header)).Payload;
        ulong size = BinaryPrimitives.ReadUInt64BigEndian(header[4..]);
        byte[] body = size <= MaxBytes ? new byte[size] : throw new IOException($"a message has {size} bytes");
        for (int at = 0; at < body.Length;)
        {
            ArraySegment<byte> part = (await NextAsync(FrameKind.Body)).Payload;
            part.CopyTo(body, at);
            at += part.Count;
        }

        return frame.Method == Method.BasicReturn ? new(frame.Method) : Decode(frame, [.. header[12..]], body);

        async Task<RabbitFrame> NextAsync(FrameKind expected)
        {
            while (true)
            {
                byte[] bytes = new byte[RabbitFrames.HeaderBytes];
                await stream.ReadExactlyAsync(bytes, token);
                if (bytes[0] != (byte)expected && bytes[0] != (byte)FrameKind.Heartbeat)
                    throw new IOException("the response is not AMQP 0-9-1");
                Array.Resize(ref bytes, RabbitFrames.SizeOf(bytes, MaxBytes));
                await stream.ReadExactlyAsync(bytes.AsMemory(RabbitFrames.HeaderBytes), token);
                onFrame();
                if (bytes[0] == (byte)expected)
                    return RabbitFrames.Read(bytes);
            }
        }
    }

    private static SourceReply Decode(RabbitFrame frame)
    {
        FieldReader fields = frame.Fields;
        SourceReply reply = new(frame.Method);
        switch (frame.Method)
        {
            case Method.ConnectionStart:
                fields.UInt16();
                return reply with { Text = fields.Table()["product"].AsText };
            case Method.ConnectionTune:
                fields.UInt16();
                return reply with { Number = fields.UInt32() };
            case Method.ConnectionClose or Method.ChannelClose:
                return reply with { Number = fields.UInt16(), Text = Encoding.UTF8.GetString(fields.ShortBytes()) };
            case Method.QueueDeclareOk:
                fields.ShortBytes();
                return reply with { Number = fields.UInt32(), Consumers = fields.UInt32() };
            default:
                return reply;
        }
    }

    private static SourceReply Decode(RabbitFrame frame, byte[] properties, byte[] body)
    {
        FieldReader fields = frame.Fields;
        if (frame.Method == Method.BasicDeliver)
            fields.ShortBytes();
        (ulong tag, bool isRedelivered) = (fields.UInt64(), fields.Bits()[0]);
        ImportedMessage head = new([.. fields.ShortBytes()], [.. fields.ShortBytes()], properties, isRedelivered);
        return new(frame.Method) { Message = new(tag, head, properties.Length, body) };
    }
}
