using System.Buffers.Binary;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Messaging;
using Broker.Storage;

namespace Broker.Amqp.Rabbit;

/// <summary>Assembles a channel's messages, each from a basic.publish, a content header and its body frames.</summary>
internal sealed class IncomingContent(Lease memory, Lease largeMemory, int maxBodyBytes)
{
    /// <summary>A channel's own cost covers a message of this size, which therefore needs no budget.</summary>
    public const int PrepaidBytes = 2 << 10;

    /// <summary>The position of the properties in a content header.</summary>
    public const int PropertiesAt = 12;

    /// <summary>A message is copied into a batch, and into a frame for its leader.</summary>
    private const int Copies = 3;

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

    /// <summary>Takes a frame of the expected kind. A complete message is charged until <see cref="Clear"/>.</summary>
    public BasicMessage? Add(in RabbitFrame frame)
    {
        ReadOnlySpan<byte> part = frame.Payload.AsSpan(frame.Kind == FrameKind.Header ? PropertiesAt : 0);
        if (!part.TryCopyTo(_bytes.AsSpan(_filled)))
            throw RabbitFrames.Malformed("a body is longer than its content header declares");
        if ((_filled += part.Length) < _bytes.Length)
            return null;
        return new BasicMessage(_exchange, _routingKey, _bytes.AsMemory(0, _bodyAt), _bytes.AsMemory(_bodyAt));
    }

    public void Clear()
    {
        (_bytes, _filled, Expected) = ([], 0, FrameKind.Method);
        memory.Set(0);
        largeMemory.Set(0);
    }

    /// <summary>Prepares for a content header, before it is added. False if there is no memory for it now.</summary>
    public bool TryAllocate(RabbitFrame header)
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

        int total = fields.Rest.Length + (int)size;
        if (total > PrepaidBytes && !(total > PendingMessage.MaxSmallBytes ? largeMemory : memory).TryTake(total))
            return false;
        if (!HeapPressure.OfProcess.TryAdmit(ClientProtocol.Amqp, (long)Copies * total))
        {
            memory.Set(0);
            largeMemory.Set(0);
            return false;
        }

        (_bytes, _bodyAt, Expected) = (HeapGuard.Allocate(total), fields.Rest.Length, FrameKind.Body);
        return true;
    }
}
