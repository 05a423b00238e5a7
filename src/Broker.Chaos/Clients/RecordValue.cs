using System.Buffers.Text;

namespace Broker.Chaos.Clients;

/// <summary>The value of a record: a number in decimal digits, so that it can be read in every tool.</summary>
internal static class RecordValue
{
    private const int MostDigits = 20;

    public static byte[] Write(long value)
    {
        Span<byte> digits = stackalloc byte[MostDigits];
        Utf8Formatter.TryFormat(value, digits, out int length);
        return digits[..length].ToArray();
    }

    /// <exception cref="InDoubtException">It is none of ours: somebody damaged it.</exception>
    public static long Read(ReadOnlySpan<byte> bytes) =>
        Utf8Parser.TryParse(bytes, out long value, out int read) && read == bytes.Length
            ? value
            : throw new InDoubtException($"0x{Convert.ToHexString(bytes)} is not a number", new InvalidDataException());
}
