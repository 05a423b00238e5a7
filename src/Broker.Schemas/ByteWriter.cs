using System.Buffers.Binary;

namespace Broker.Schemas;

/// <summary>A growing payload of limited size. Throws a PayloadException at the limit.</summary>
internal sealed class ByteWriter
{
    private byte[] _bytes = new byte[128];

    /// <summary>The bytes written. Lowering it discards the last ones.</summary>
    public int Length { get; set; }

    public ReadOnlySpan<byte> Written => _bytes.AsSpan(0, Length);

    public void Write(ReadOnlySpan<byte> bytes) => bytes.CopyTo(Append(bytes.Length));

    public void WriteVarint(ulong value)
    {
        for (; value >= 0x80; value >>= 7)
        {
            Append(1)[0] = (byte)(value | 0x80);
        }

        Append(1)[0] = (byte)value;
    }

    public void WriteZigZag(long value) => WriteVarint((ulong)((value << 1) ^ (value >> 63)));

    public void WriteFixed32(uint value) => BinaryPrimitives.WriteUInt32LittleEndian(Append(4), value);

    public void WriteFixed64(ulong value) => BinaryPrimitives.WriteUInt64LittleEndian(Append(8), value);

    /// <summary>Inserts, as a varint, the length of everything written since <paramref name="start"/>.</summary>
    public void InsertLength(int start)
    {
        int end = Length;
        WriteVarint((ulong)(end - start));
        Span<byte> prefix = stackalloc byte[Length - end];
        _bytes.AsSpan(end, prefix.Length).CopyTo(prefix);
        _bytes.AsSpan(start, end - start).CopyTo(_bytes.AsSpan(start + prefix.Length));
        prefix.CopyTo(_bytes.AsSpan(start));
    }

    public Span<byte> Append(int count)
    {
        if (count > SchemaLimits.MaxConvertedBytes - Length)
        {
            throw Fault.TooLarge(SchemaLimits.MaxConvertedBytes).ToException();
        }

        if (Length + count > _bytes.Length)
        {
            Array.Resize(ref _bytes, Math.Clamp(2 * _bytes.Length, Length + count, SchemaLimits.MaxConvertedBytes));
        }

        Length += count;
        return _bytes.AsSpan(Length - count, count);
    }
}
