using System.Runtime.CompilerServices;

namespace Broker.Schemas;

/// <summary>
/// Checks Avro's binary encoding without building values. Each value costs a step, because a value can take no bytes:
/// ten bytes can announce 2^62 nulls.
/// </summary>
internal static class AvroValidator
{
    public static Fault? Check(AvroType type, ReadOnlySpan<byte> payload, ref WorkBudget budget)
    {
        var reader = new ByteReader(payload);
        return Value(type, ref reader, ref budget, 1) ?? (reader.Remaining == 0 ? null : Trailing(reader.Remaining));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Fault? Value(AvroType type, ref ByteReader reader, ref WorkBudget budget, int depth)
    {
        long number;
        if (type.Kind == AvroKind.Union)
        {
            if (!reader.TryZigZag(out number))
            {
                return Fault.Truncated();
            }

            if ((ulong)number >= (ulong)type.Children.Length)
            {
                return OutOfRange(number, "a branch of the union", type);
            }

            type = type.Children[number];
        }

        if (!budget.TrySpend())
        {
            return Fault.TooMuchWork();
        }

        switch (type.Kind)
        {
            case AvroKind.Null:
                return null;
            case AvroKind.Boolean:
                return !reader.TryTake(1, out var flag) ? Fault.Truncated()
                    : flag[0] > 1 ? OutOfRange(flag[0], "a valid", type) : null;
            case AvroKind.Int:
                // Readers stop after five bytes, so a padded number would be misread.
                int start = reader.Position;
                return !reader.TryZigZag(out number) || reader.Position - start > 5 ? Fault.Truncated()
                    : number != (int)number ? OutOfRange(number, "a valid", type) : null;
            case AvroKind.Long:
                return reader.TryVarint(out _) ? null : Fault.Truncated();
            case AvroKind.Float:
                return reader.TryTake(4, out _) ? null : Fault.Truncated();
            case AvroKind.Double:
                return reader.TryTake(8, out _) ? null : Fault.Truncated();
            case AvroKind.Fixed:
                return reader.TryTake(type.Size, out _) ? null : Fault.Truncated();
            case AvroKind.Bytes:
                return reader.TryZigZag(out number) && reader.TryTake(number, out _) ? null : Fault.Truncated();
            case AvroKind.String:
                return Text(ref reader, out _);
            case AvroKind.Enum:
                return !reader.TryZigZag(out number) ? Fault.Truncated()
                    : (ulong)number >= (ulong)type.Symbols.Length ? OutOfRange(number, "a symbol of", type) : null;
            default:
                return !Nesting.Allows(depth, SchemaLimits.MaxPayloadDepth) ? Fault.TooDeep()
                    : type.Kind == AvroKind.Record ? Record(type, ref reader, ref budget, depth)
                    : Blocks(type, ref reader, ref budget, depth);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Fault? Text(scoped ref ByteReader reader, out ReadOnlySpan<byte> text)
    {
        text = default;
        return !reader.TryZigZag(out long length) || !reader.TryTake(length, out text) ? Fault.Truncated()
            : ByteReader.IsUtf8(text) ? null : Fault.NotUtf8();
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static Fault? Record(AvroType type, ref ByteReader reader, ref WorkBudget budget, int depth)
    {
        foreach (var field in type.Fields)
        {
            if (Value(field.Type, ref reader, ref budget, depth + 1) is { } fault)
            {
                return fault.In(field.Name);
            }
        }

        return null;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static Fault? Blocks(AvroType type, ref ByteReader reader, ref WorkBudget budget, int depth)
    {
        long index = 0;
        while (true)
        {
            long size = 0;
            if (!reader.TryZigZag(out long count) || count == long.MinValue ||
                (count < 0 && !reader.TryZigZag(out size)))
            {
                return Fault.Truncated();
            }

            if (count == 0)
            {
                return null;
            }

            int start = reader.Position;
            for (long left = Math.Abs(count); left > 0; left--, index++)
            {
                ReadOnlySpan<byte> key = default;
                if (type.Kind == AvroKind.Map && Text(ref reader, out key) is { } badKey)
                {
                    return badKey.At(index);
                }

                if (Value(type.Children[0], ref reader, ref budget, depth + 1) is { } fault)
                {
                    return type.Kind == AvroKind.Map ? fault.In(Excerpt.OfUtf8(key)) : fault.At(index);
                }
            }

            // Readers that skip a block rely on its size, and others on its count.
            if (count < 0 && reader.Position - start != size)
            {
                return new Fault("the size of a block differs from that of its items.");
            }
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static Fault OutOfRange(long number, string what, AvroType type) => new($"{number} is not {what} {type}.");

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static Fault Trailing(int bytes) =>
        new($"{bytes} bytes follow the value. Check that the record was written with the schema of its id.");
}
