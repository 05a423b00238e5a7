using System.Buffers.Binary;
using Broker.Server.Messaging;
using Broker.Server.Messaging.Messages;
using Broker.Server.Services.Exchanges;

namespace Broker.Amqp.Rabbit;

/// <summary>Assembles a channel's messages, each from a basic.publish, a content header and its body frames.</summary>
internal sealed class IncomingContent(Lease memory, int maxBodyBytes)
{
    /// <summary>A channel's own cost covers a message of this size, which therefore needs no budget.</summary>
    public const int PrepaidBytes = 2 << 10;

    private string _exchange = "";
    private string _routingKey = "";

    /// <summary>The properties, followed by the body.</summary>
    private byte[] _bytes = [];
    private int _bodyAt;
    private int _filled;

    public FrameKind Expected { get; private set; } = FrameKind.Method;

    public bool IsMandatory { get; private set; }

    public void Begin(FieldReader publish)
    {
        (_exchange, _routingKey, Bits bits) =
            (publish.Subject(_exchange), publish.ShortString(_routingKey), publish.Bits());
        if (bits[1])
            throw new ReplyException(ReplyCode.NotImplemented, "immediate=true");
        (IsMandatory, Expected) = (bits[0], FrameKind.Header);
    }

    /// <summary>Takes a frame of the expected kind, and returns the message if that completes it.</summary>
    public BasicMessage? Add(in RabbitFrame frame)
    {
        ReadOnlySpan<byte> part = frame.Kind == FrameKind.Header ? Allocate(frame) : frame.Payload;
        if (!part.TryCopyTo(_bytes.AsSpan(_filled)))
            throw RabbitFrames.Malformed("a body is longer than its content header declares");
        if ((_filled += part.Length) < _bytes.Length)
            return null;
        var message = new BasicMessage(_exchange, _routingKey, _bytes.AsMemory(0, _bodyAt), _bytes.AsMemory(_bodyAt));
        Clear();
        return message;
    }

    public void Clear()
    {
        (_bytes, _filled, Expected) = ([], 0, FrameKind.Method);
        memory.Set(0);
    }

    /// <returns>The properties.</returns>
    private ReadOnlySpan<byte> Allocate(RabbitFrame header)
    {
        if (BinaryPrimitives.ReadUInt16BigEndian(header.Payload) != RabbitFrames.ContentClass)
            throw new ReplyException(ReplyCode.UnexpectedFrame, "expected content header for class 60");
        FieldReader fields = header.Fields;
        ulong size = fields.UInt64();
        if (size > (ulong)maxBodyBytes)
        {
            throw new ReplyException(
                ReplyCode.PreconditionFailed,
                $"message size {size} is larger than configured max size {maxBodyBytes}; see amqp.max.message.bytes");
        }

        (_bodyAt, Expected) = (fields.Rest.Length, FrameKind.Body);
        int total = _bodyAt + (int)size;
        if (total > PrepaidBytes && !memory.TryTake(total))
        {
            throw new ReplyException(
                ReplyCode.ContentTooLarge, $"the broker has no memory for a message of {size} bytes now; retry");
        }

        _bytes = GC.AllocateUninitializedArray<byte>(total);
        return fields.Rest;
    }
}
