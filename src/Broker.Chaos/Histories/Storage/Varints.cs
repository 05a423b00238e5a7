using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text;

namespace Broker.Chaos.Histories.Storage;

/// <summary>Signed numbers in seven bits per byte, and strings after their length. A read advances its span.</summary>
internal static class Varints
{
    private const int MaxBytes = 10;

    public static ulong ToZigZag(long number) => (ulong)((number << 1) ^ (number >> 63));

    public static long FromZigZag(ulong code) => (long)(code >> 1) ^ -(long)(code & 1);

    public static void WriteNumber(this ArrayBufferWriter<byte> to, long number)
    {
        Span<byte> bytes = to.GetSpan(MaxBytes);
        int count = 0;
        ulong code = ToZigZag(number);
        for (; code >= 0x80; code >>= 7)
            bytes[count++] = (byte)(code | 0x80);
        bytes[count] = (byte)code;
        to.Advance(count + 1);
    }

    public static void WriteText(this ArrayBufferWriter<byte> to, string text)
    {
        to.WriteNumber(Encoding.UTF8.GetByteCount(text));
        Encoding.UTF8.GetBytes(text, to);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static long ReadLong(this ref ReadOnlySpan<byte> from)
    {
        ulong code = 0;
        for (int count = 0; ; count++)
        {
            code |= (ulong)(from[count] & 0x7F) << (7 * count);
            if (from[count] < 0x80)
            {
                from = from[(count + 1)..];
                return FromZigZag(code);
            }
        }
    }

    public static int ReadInt(this ref ReadOnlySpan<byte> from) => (int)from.ReadLong();

    public static string ReadText(this ref ReadOnlySpan<byte> from)
    {
        int length = from.ReadInt();
        string text = Encoding.UTF8.GetString(from[..length]);
        from = from[length..];
        return text;
    }
}
