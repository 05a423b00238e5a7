using System.Buffers.Binary;
using System.Text;
using System.Text.Unicode;
using Broker.Metadata.Fields;
using Broker.Server.Exchanges.Services;

namespace Broker.Amqp.Rabbit;

/// <summary>Consecutive bit fields, which share an octet.</summary>
internal readonly record struct Bits(byte Octet)
{
    public bool this[int index] => ((Octet >> index) & 1) != 0;
}

/// <summary>Reads a method's fields in order. An invalid one is a <see cref="ReplyException"/>.</summary>
internal ref struct FieldReader(ReadOnlySpan<byte> bytes)
{
    public ReadOnlySpan<byte> Rest { get; private set; } = bytes;

    public Bits Bits() => new(Take(1)[0]);

    public ushort UInt16() => BinaryPrimitives.ReadUInt16BigEndian(Take(2));

    public uint UInt32() => BinaryPrimitives.ReadUInt32BigEndian(Take(4));

    public ulong UInt64() => BinaryPrimitives.ReadUInt64BigEndian(Take(8));

    public ReadOnlySpan<byte> ShortBytes() => Take(Take(1)[0]);

    /// <param name="likely">Returned instead of a new string if it is equal.</param>
    public string ShortString(string likely = "")
    {
        ReadOnlySpan<byte> text = ShortBytes();
        return Ascii.Equals(text, likely) ? likely
            : Utf8.IsValid(text) ? Encoding.UTF8.GetString(text)
            : throw new ReplyException(ReplyCode.PreconditionFailed, "names and routing keys must be valid UTF-8");
    }

    /// <summary>The queue or exchange with which most methods begin, after a reserved field.</summary>
    public string Subject(string likely = "")
    {
        UInt16();
        return ShortString(likely);
    }

    public ReadOnlySpan<byte> LongString() => Take(UInt32());

    /// <summary>A copy, which outlives the frame.</summary>
    public FieldTable Table() => FieldTable.TryParse(LongString().ToArray(), out FieldTable table)
        ? table
        : throw new ReplyException(
            ReplyCode.SyntaxError, $"a field table is malformed, or has more than {FieldTable.MaxDepth} levels");

    private ReadOnlySpan<byte> Take(uint count)
    {
        if (count > Rest.Length)
            throw RabbitFrames.Malformed("a frame ends within a field");
        ReadOnlySpan<byte> taken = Rest[..(int)count];
        Rest = Rest[(int)count..];
        return taken;
    }
}
