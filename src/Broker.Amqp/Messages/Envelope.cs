using System.Buffers.Binary;

namespace Broker.Amqp.Messages;

/// <summary>
/// The record header that keeps everything of a message but its body, byte for byte: a version, the
/// <see cref="BodyKind"/>, the origin, the position of the body (both big-endian), and the other sections.
/// </summary>
internal readonly ref struct Envelope(ReadOnlySpan<byte> bytes)
{
    public const string Header = "amqp.sections";

    private const byte Version = 1;
    private const int PrefixBytes = 14;

    private readonly ReadOnlySpan<byte> _bytes = bytes;

    public static ReadOnlySpan<byte> HeaderUtf8 => "amqp.sections"u8;

    /// <summary>Whether the prefix is valid. Any Kafka producer can write the header.</summary>
    public bool IsPresent => _bytes.Length >= PrefixBytes && _bytes[0] == Version && Kind <= BodyKind.Encoded
        && (uint)BodyAt <= _bytes.Length - PrefixBytes;

    public BodyKind Kind => (BodyKind)_bytes[1];

    /// <summary>A hash of the sender's container id, for the no-local filter.</summary>
    public long Origin => BinaryPrimitives.ReadInt64BigEndian(_bytes[2..]);

    public ReadOnlySpan<byte> BeforeBody => _bytes.Slice(PrefixBytes, BodyAt);

    public ReadOnlySpan<byte> AfterBody => _bytes[(PrefixBytes + BodyAt)..];

    private int BodyAt => BinaryPrimitives.ReadInt32BigEndian(_bytes[10..]);

    public static byte[] Create(BodyKind kind, long origin, ReadOnlySpan<byte> before, ReadOnlySpan<byte> after)
    {
        byte[] envelope = new byte[PrefixBytes + before.Length + after.Length];
        (envelope[0], envelope[1]) = (Version, (byte)kind);
        BinaryPrimitives.WriteInt64BigEndian(envelope.AsSpan(2), origin);
        BinaryPrimitives.WriteInt32BigEndian(envelope.AsSpan(10), before.Length);
        before.CopyTo(envelope.AsSpan(PrefixBytes));
        after.CopyTo(envelope.AsSpan(PrefixBytes + before.Length));
        return envelope;
    }
}
