using System.Text;
using Broker.Amqp.Rabbit;
using Broker.Chaos.Programs.Traces;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Broker.Chaos.Programs.Traffic;

/// <summary>An AMQP 0-9-1 method with its content. The Read methods return its fields in order.</summary>
internal sealed class RabbitCommand(byte[] first)
{
    public const int Overhead = PayloadAt + 1;

    private const byte MethodFrame = 1;
    private const byte HeaderFrame = 2;
    private const byte BodyFrame = 3;
    private const byte FrameEnd = 0xce;
    private const int PayloadAt = 7;
    private const int FieldsAt = PayloadAt + sizeof(int);
    private const int MaxBufferedBytes = 64 << 20;

    private readonly List<byte[]> _content = [];
    private long _missing;
    private long _buffered;
    private int _position = FieldsAt;

    public ushort Channel => ChannelOf(first);

    public Method Method => first[0] == MethodFrame ? (Method)ReadInt32BigEndian(first.AsSpan(PayloadAt)) : Method.None;

    public bool HasContent =>
        Method is Method.BasicPublish or Method.BasicDeliver or Method.BasicGetOk or Method.BasicReturn;

    /// <summary>False if the content is malformed, or too large to buffer.</summary>
    public bool IsWhole => _content is [[HeaderFrame, ..], ..] && _missing == 0;

    public byte[] Bytes => [.. first, .. _content.SelectMany(frame => frame)];

    public DeliveredRecord Record =>
        new(null, [.. _content.Skip(1).SelectMany(frame => frame[PayloadAt..^1])], name => Find(_content[0], name));

    public static ushort ChannelOf(byte[] frame) => ReadUInt16BigEndian(frame.AsSpan(1));

    /// <summary>Encodes basic.ack or basic.nack.</summary>
    public static byte[] Confirm(ushort channel, Method method, long tag, bool isMultiple)
    {
        byte[] frame = new byte[FieldsAt + sizeof(long) + 2];
        (frame[0], frame[^2], frame[^1]) = (MethodFrame, (byte)(isMultiple ? 1 : 0), FrameEnd);
        WriteUInt16BigEndian(frame.AsSpan(1), channel);
        WriteInt32BigEndian(frame.AsSpan(3), frame.Length - Overhead);
        WriteInt32BigEndian(frame.AsSpan(PayloadAt), (int)method);
        WriteInt64BigEndian(frame.AsSpan(FieldsAt), tag);
        return frame;
    }

    /// <summary>Adds the channel's next frame, and returns whether to wait for more.</summary>
    public bool Add(byte[] frame)
    {
        _missing = (_content.Count, frame[0]) switch
        {
            (0, HeaderFrame) when frame.Length > FieldsAt + sizeof(long) => ReadInt64BigEndian(frame.AsSpan(FieldsAt)),
            (not 0, BodyFrame) => _missing - (frame.Length - Overhead),
            _ => -1,
        };
        _content.Add(frame);
        _buffered += frame.Length;
        return _missing > 0 && _missing <= MaxBufferedBytes - _buffered;
    }

    public byte ReadBits() => Take(1)[0];

    public long ReadTag() => ReadInt64BigEndian(Take(sizeof(long)));

    public string ReadName() => Encoding.UTF8.GetString(Take(Take(1)[0]));

    /// <summary>The queue or exchange with which most methods begin, after a reserved field.</summary>
    public string ReadSubject()
    {
        Take(sizeof(short));
        return ReadName();
    }

    /// <summary>A field of a table among the method's arguments, such as a client property.</summary>
    public string? FindProperty(string name) => Find(first, name);

    private ReadOnlySpan<byte> Take(int count)
    {
        _position += count;
        return first.AsSpan(_position - count, count);
    }

    // A field is its name with a length prefix, a type and the value, so it can be found without decoding the table.
    private static string? Find(byte[] frame, string name)
    {
        byte[] key = [(byte)Encoding.UTF8.GetByteCount(name), .. Encoding.UTF8.GetBytes(name)];
        int at = frame.AsSpan().IndexOf(key);
        if (at < 0 || frame.AsSpan(at + key.Length) is not [var type, .. var value])
            return null;
        return (char)type switch
        {
            'S' or 'x' when TryReadUInt32BigEndian(value, out uint size) && size <= value.Length - sizeof(int) =>
                Encoding.UTF8.GetString(value.Slice(sizeof(int), (int)size)),
            'b' or 'B' when !value.IsEmpty => $"{value[0]}",
            's' or 'u' when TryReadUInt16BigEndian(value, out ushort number) => $"{number}",
            'I' or 'i' when TryReadUInt32BigEndian(value, out uint number) => $"{number}",
            'l' or 'L' when TryReadInt64BigEndian(value, out long number) => $"{number}",
            _ => null,
        };
    }
}
