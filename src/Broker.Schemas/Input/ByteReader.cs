using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Unicode;

namespace Broker.Schemas;

/// <summary>Reads the varints and byte ranges of Avro and Protobuf, and never past the end.</summary>
internal ref struct ByteReader(ReadOnlySpan<byte> bytes)
{
    private readonly ReadOnlySpan<byte> _bytes = bytes;

    public readonly ReadOnlySpan<byte> Bytes => _bytes;

    public int Position { get; private set; }

    public readonly int Remaining => _bytes.Length - Position;

    /// <summary>Most strings are short and ASCII, for which that check is faster.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool IsUtf8(ReadOnlySpan<byte> text) => Ascii.IsValid(text) || Utf8.IsValid(text);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool TryVarint(out ulong value)
    {
        int at = Position;
        if ((uint)at < (uint)_bytes.Length && _bytes[at] < 0x80)
        {
            value = _bytes[at];
            Position = at + 1;
            return true;
        }

        return TryLongVarint(out value);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool TryZigZag(out long value)
    {
        bool read = TryVarint(out ulong bits);
        value = (long)(bits >> 1) ^ -(long)(bits & 1);
        return read;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool TryTake(long count, out ReadOnlySpan<byte> taken)
    {
        if ((ulong)count > (ulong)Remaining)
        {
            taken = default;
            return false;
        }

        taken = _bytes.Slice(Position, (int)count);
        Position += (int)count;
        return true;
    }

    /// <summary>For input that has been validated, as are the next two.</summary>
    public ulong Varint() => TryVarint(out ulong value) ? value : throw Fault.Truncated().ToException();

    public long ZigZag() => TryZigZag(out long value) ? value : throw Fault.Truncated().ToException();

    public ReadOnlySpan<byte> Take(long count) =>
        TryTake(count, out var taken) ? taken : throw Fault.Truncated().ToException();

    private bool TryLongVarint(out ulong value)
    {
        ulong result = 0;
        for (int shift = 0, at = Position; shift < 64 && at < _bytes.Length; shift += 7)
        {
            byte next = _bytes[at++];
            result |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
            {
                Position = at;
                value = result;
                return shift < 63 || next <= 1;
            }
        }

        value = 0;
        return false;
    }
}
