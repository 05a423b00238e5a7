using System.Buffers;
using System.Buffers.Binary;

namespace Broker.Amqp.Wire;

/// <summary>
/// Checks the structure of an encoded value in linear time and without allocating: format codes, sizes, counts and
/// nesting. Nothing from a client is decoded before it has passed.
/// </summary>
internal static class TypeValidator
{
    public const int MaxDepth = 32;

    private static readonly SearchValues<byte> Codes = SearchValues.Create(
    [
        0x40, 0x41, 0x42, 0x43, 0x44, 0x45, 0x50, 0x51, 0x52, 0x53, 0x54, 0x55, 0x56, 0x60, 0x61, 0x70, 0x71, 0x72,
        0x73, 0x74, 0x80, 0x81, 0x82, 0x83, 0x84, 0x94, 0x98, 0xa0, 0xa1, 0xa3, 0xb0, 0xb1, 0xb3, 0xc0, 0xc1, 0xd0,
        0xd1, 0xe0, 0xf0,
    ]);

    /// <summary>Returns the length of the value at the start of <paramref name="bytes"/>.</summary>
    /// <param name="isDecoded">
    /// The codec library will decode it. That rules out arrays that it would misread or that expand beyond their size.
    /// </param>
    /// <exception cref="AmqpFault">The value is malformed or nested too deeply.</exception>
    public static int Measure(ReadOnlySpan<byte> bytes, bool isDecoded = false)
    {
        ReadOnlySpan<byte> rest = bytes;
        Value(ref rest, 1, isDecoded);
        return bytes.Length - rest.Length;
    }

    private static void Value(ref ReadOnlySpan<byte> rest, int depth, bool isDecoded) =>
        Content(Constructor(ref rest, ref depth, isDecoded), ref rest, depth, isDecoded);

    private static byte Constructor(ref ReadOnlySpan<byte> rest, ref int depth, bool isDecoded)
    {
        for (; depth <= MaxDepth; depth++)
        {
            byte code = Take(ref rest, 1)[0];
            if (code != 0)
                return Codes.Contains(code) ? code : throw AmqpFault.Malformed($"0x{code:x2} is not an AMQP type.");
            Value(ref rest, depth + 1, isDecoded);
        }

        throw AmqpFault.Malformed($"A value is nested more than {MaxDepth} levels deep.");
    }

    private static void Content(byte code, ref ReadOnlySpan<byte> rest, int depth, bool isDecoded)
    {
        int width = Encoded.SizeWidth(code);
        ReadOnlySpan<byte> content = Take(ref rest, width == 0 ? Encoded.FixedWidth(code) : Size(ref rest, width));
        if (code < 0xc0)
            return;

        int size = content.Length;
        long count = Size(ref content, width);
        depth++;
        if (code < 0xe0)
        {
            if ((code & 1) == 1 && count % 2 == 1)
                throw AmqpFault.Malformed("A map has a key without a value.");
            for (; count > 0; count--)
                Value(ref content, depth, isDecoded);
        }
        else if (isDecoded && (content is [0, ..] || count > size))
        {
            throw AmqpFault.Malformed("A frame has an array of described or empty values.");
        }
        else
        {
            byte element = Constructor(ref content, ref depth, isDecoded);
            if (Encoded.SizeWidth(element) == 0)
                Take(ref content, count * Encoded.FixedWidth(element));
            for (; count > 0 && Encoded.SizeWidth(element) > 0; count--)
                Content(element, ref content, depth, isDecoded);
        }

        if (!content.IsEmpty)
            throw AmqpFault.Malformed("The size of a list, map or array does not match its elements.");
    }

    private static long Size(ref ReadOnlySpan<byte> rest, int width) =>
        width == 1 ? Take(ref rest, 1)[0] : BinaryPrimitives.ReadUInt32BigEndian(Take(ref rest, 4));

    private static ReadOnlySpan<byte> Take(scoped ref ReadOnlySpan<byte> rest, long count)
    {
        if (count > rest.Length)
            throw AmqpFault.Malformed("A value is truncated.");
        ReadOnlySpan<byte> taken = rest[..(int)count];
        rest = rest[(int)count..];
        return taken;
    }
}
