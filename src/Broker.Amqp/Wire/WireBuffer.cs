using System.Buffers;
using System.Buffers.Binary;

namespace Broker.Amqp.Wire;

/// <summary>A growing, pooled buffer that encodes AMQP values. It holds no memory until it is written to.</summary>
internal sealed class WireBuffer
{
    private byte[] _bytes = [];

    public int Length { get; set; }

    public ArraySegment<byte> Written => new(_bytes, 0, Length);

    public Span<byte> Append(int count)
    {
        if (count > _bytes.Length - Length)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Max(Length + count, 1024));
            int length = Length;
            Written.AsSpan().CopyTo(larger);
            Release();
            (_bytes, Length) = (larger, length);
        }

        Length += count;
        return _bytes.AsSpan(Length - count, count);
    }

    /// <summary>Empties the buffer and returns its memory to the pool.</summary>
    public void Release()
    {
        if (_bytes.Length > 0)
            ArrayPool<byte>.Shared.Return(_bytes);
        (_bytes, Length) = ([], 0);
    }

    public void Raw(params ReadOnlySpan<byte> bytes) => bytes.CopyTo(Append(bytes.Length));

    public void Null() => Append(1)[0] = 0x40;

    public void Boolean(bool value) => Append(1)[0] = value ? (byte)0x41 : (byte)0x42;

    public void UInt(uint value) => BinaryPrimitives.WriteUInt32BigEndian(Fixed(0x70, 4), value);

    public void Timestamp(long value) => BinaryPrimitives.WriteInt64BigEndian(Fixed(0x83, 8), value);

    public void Binary(ReadOnlySpan<byte> value) => Variable(0xa0, value);

    public void String(ReadOnlySpan<byte> utf8) => Variable(0xa1, utf8);

    public void Symbol(ReadOnlySpan<byte> ascii) => Variable(0xa3, ascii);

    public void Value(Encoded value)
    {
        if (value.IsNull)
            Null();
        else
            Raw(value.Bytes);
    }

    public void Descriptor(byte code) => Raw(0, 0x53, code);

    /// <summary>Starts a described list or map. Pass the result to <see cref="End"/> after its elements.</summary>
    public int Begin(byte descriptor, bool isMap = false)
    {
        Descriptor(descriptor);
        Fixed(isMap ? (byte)0xd1 : (byte)0xd0, 8);
        return Length - 8;
    }

    public void End(int start, int count)
    {
        BinaryPrimitives.WriteInt32BigEndian(_bytes.AsSpan(start), Length - start - 4);
        BinaryPrimitives.WriteInt32BigEndian(_bytes.AsSpan(start + 4), count);
    }

    private Span<byte> Fixed(byte code, int width)
    {
        Span<byte> value = Append(1 + width);
        value[0] = code;
        return value[1..];
    }

    private void Variable(byte shortCode, ReadOnlySpan<byte> content)
    {
        if (content.Length <= byte.MaxValue)
            Raw(shortCode, (byte)content.Length);
        else
            BinaryPrimitives.WriteInt32BigEndian(Fixed((byte)(shortCode + 0x10), 4), content.Length);
        Raw(content);
    }
}
