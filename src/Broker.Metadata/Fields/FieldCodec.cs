using System.Buffers;
using System.Buffers.Binary;

namespace Broker.Metadata.Fields;

/// <summary>Reads and writes field values. Validation is linear in the input, and allocates nothing.</summary>
internal static class FieldCodec
{
    private const int Variable = -1;
    private const int Unknown = -2;

    public static bool IsValid(FieldValue value, int depth)
    {
        if (value.Kind is not (FieldKind.Table or FieldKind.Array))
            return SizeOf(value.Kind) == Variable || SizeOf(value.Kind) == value.Payload.Length;
        if (depth == 0)
            return false;

        for (ReadOnlyMemory<byte> rest = value.Payload; !rest.IsEmpty;)
        {
            bool isRead = value.Kind == FieldKind.Table
                ? TryReadField(ref rest, out _, out FieldValue item)
                : TryRead(ref rest, out item);
            if (!isRead || !IsValid(item, depth - 1))
                return false;
        }

        return true;
    }

    public static IEnumerable<FieldValue> ItemsOf(ReadOnlyMemory<byte> array)
    {
        while (TryRead(ref array, out FieldValue item))
            yield return item;
    }

    public static IEnumerable<(ReadOnlyMemory<byte> Name, FieldValue Value)> FieldsOf(ReadOnlyMemory<byte> table)
    {
        while (TryReadField(ref table, out ReadOnlyMemory<byte> name, out FieldValue value))
            yield return (name, value);
    }

    public static bool TryReadField(ref ReadOnlyMemory<byte> rest, out ReadOnlyMemory<byte> name, out FieldValue value)
    {
        (name, value) = (default, default);
        if (rest.IsEmpty || rest.Span[0] >= rest.Length)
            return false;
        name = rest.Slice(1, rest.Span[0]);
        rest = rest[(1 + name.Length)..];
        return TryRead(ref rest, out value);
    }

    public static void Write(ArrayBufferWriter<byte> bytes, FieldValue value)
    {
        bytes.Write([(byte)(value.IsMissing ? FieldKind.Void : value.Kind)]);
        if (SizeOf(value.Kind) == Variable)
        {
            BinaryPrimitives.WriteInt32BigEndian(bytes.GetSpan(sizeof(int)), value.Payload.Length);
            bytes.Advance(sizeof(int));
        }

        bytes.Write(value.Payload.Span);
    }

    private static bool TryRead(ref ReadOnlyMemory<byte> rest, out FieldValue value)
    {
        value = default;
        ReadOnlySpan<byte> bytes = rest.Span;
        if (bytes.IsEmpty)
            return false;

        // The specification's tag for a signed 64-bit integer, which py-amqp sends.
        FieldKind kind = bytes[0] == 'L' ? FieldKind.I64 : (FieldKind)bytes[0];
        (int start, int size) = (1, SizeOf(kind));
        if (size == Variable && bytes.Length > sizeof(int))
            (start, size) = (1 + sizeof(int), BinaryPrimitives.ReadInt32BigEndian(bytes[1..]));
        if (size < 0 || size > bytes.Length - start)
            return false;
        value = new(kind, rest.Slice(start, size));
        rest = rest[(start + size)..];
        return true;
    }

    private static int SizeOf(FieldKind kind) => kind switch
    {
        FieldKind.Void => 0,
        FieldKind.Bool or FieldKind.I8 or FieldKind.U8 => 1,
        FieldKind.I16 or FieldKind.U16 => 2,
        FieldKind.I32 or FieldKind.U32 or FieldKind.F32 => 4,
        FieldKind.Scaled => 5,
        FieldKind.I64 or FieldKind.F64 or FieldKind.Timestamp => 8,
        FieldKind.Text or FieldKind.Bytes or FieldKind.Array or FieldKind.Table => Variable,
        _ => Unknown,
    };
}
