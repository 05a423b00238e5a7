using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Broker.Storage;

namespace Broker.Amqp.Wire;

/// <summary>A growing, pooled buffer that encodes AMQP values. It holds no memory until it is written to.</summary>
internal sealed class WireBuffer
{
    /// <summary>The runtime's pool keeps dozens of arrays of each size, whatever the heap limit.</summary>
    private const int MaxRuntimePoolBytes = 512 << 10;

    private byte[] _bytes = [];

    /// <summary>Owns the array, if that is too large for the runtime's pool.</summary>
    private SharedBuffer? _large;

    public int Length { get; set; }

    public ArraySegment<byte> Written => new(_bytes, 0, Length);

    public Span<byte> Append(int count)
    {
        if (count > _bytes.Length - Length)
            Grow(Length + count);
        Length += count;
        return _bytes.AsSpan(Length - count, count);
    }

    /// <summary>Empties the buffer and returns its memory to the pool.</summary>
    public void Release()
    {
        if (_large is not null)
            _large.Release();
        else if (_bytes.Length > 0)
            ArrayPool<byte>.Shared.Return(_bytes);
        (_bytes, _large, Length) = ([], null, 0);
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

    private void Grow(int needed)
    {
        int length = Length;
        SharedBuffer? large = needed > MaxRuntimePoolBytes ? SharedBuffer.Rent(Math.Max(needed, length / 2 * 3)) : null;
        byte[] larger = large is not null && MemoryMarshal.TryGetArray<byte>(large.Memory, out var rented)
            ? rented.Array!
            : ArrayPool<byte>.Shared.Rent(Math.Max(needed, 1024));
        Written.AsSpan().CopyTo(larger);
        Release();
        (_bytes, _large, Length) = (larger, large, length);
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
