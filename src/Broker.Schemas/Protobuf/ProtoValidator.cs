using System.Buffers;
using System.Runtime.CompilerServices;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace Broker.Schemas;

/// <summary>
/// Checks Protobuf's binary encoding without building values. Unknown fields pass if they are well formed, because
/// parsers forward them. A known field with another wire type does not: it was written with another schema.
/// </summary>
internal static class ProtoValidator
{
    private const int StepsPerMessage = 4;

    public static Fault? Check(ProtoMessage type, ReadOnlySpan<byte> bytes, ref WorkBudget budget)
    {
        var reader = new ByteReader(bytes);
        return Message(type, ref reader, 0, ref budget, 1);
    }

    public static Fault? Packed(ProtoField field, ReadOnlySpan<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        for (int index = 0; reader.Remaining > 0; index++)
        {
            if (Number(field, field.Wire, ref reader) is { } fault)
            {
                return fault.At(index);
            }
        }

        return null;
    }

    /// <summary>Reads to the end, or if <paramref name="group"/> is not 0, to the end of that group.</summary>
    private static Fault? Message(ProtoMessage type, ref ByteReader reader, int group, ref WorkBudget budget, int depth)
    {
        if (!Nesting.Allows(depth, SchemaLimits.MaxPayloadDepth))
        {
            return Fault.TooDeep();
        }

        int first = reader.Position;
        var required = new RequiredFields(type);
        for (int steps = StepsPerMessage; budget.TrySpend(steps); steps = 1)
        {
            if (reader.Remaining == 0)
            {
                return group == 0 ? required.Check() : Fault.Truncated();
            }

            int start = reader.Position;
            if (!reader.TryVarint(out ulong tag) || tag is < 8 or > uint.MaxValue || reader.Position - start > 5)
            {
                return new Fault("the bytes are not a Protobuf field. Check the serializer and the message indexes.");
            }

            var (number, wire) = ((int)(tag >> 3), (ProtoWire)(tag & 7));
            if (wire == ProtoWire.EndGroup)
            {
                return number == group ? required.Check() : new Fault("a group ends that did not start.");
            }

            var field = type.Find(number);
            if (Value(field, number, wire, ref reader, ref budget, depth) is { } fault)
            {
                return Locate(fault, field, number, reader.Bytes[first..start]);
            }

            if (field is { IsRequired: true })
            {
                required.Add(field.RequiredIndex);
            }
        }

        return Fault.TooMuchWork();
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Fault? Value(
        ProtoField? field, int number, ProtoWire wire, ref ByteReader reader, ref WorkBudget budget, int depth)
    {
        bool packed = field is not null && wire != field.Wire;
        if (packed && !(wire == ProtoWire.Bytes && field is { IsRepeated: true, IsNumeric: true }))
        {
            return WrongWireType(field!, wire);
        }

        if (wire == ProtoWire.StartGroup)
        {
            return Message(field?.Message ?? ProtoMessage.Unknown, ref reader, number, ref budget, depth + 1);
        }

        if (wire != ProtoWire.Bytes)
        {
            return Number(field, wire, ref reader);
        }

        if (!reader.TryVarint(out ulong length) || !reader.TryTake((long)length, out var bytes))
        {
            return Fault.Truncated();
        }

        if (field?.Message is { } message)
        {
            var inner = new ByteReader(bytes);
            return Message(message, ref inner, 0, ref budget, depth + 1);
        }

        return packed ? Packed(field!, bytes)
            : field?.Type == FieldType.String && !ByteReader.IsUtf8(bytes) ? Fault.NotUtf8() : null;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Fault? Number(ProtoField? field, ProtoWire wire, ref ByteReader reader) => wire switch
    {
        ProtoWire.Varint => !reader.TryVarint(out ulong bits) ? Fault.Truncated()
            : field?.Enum is { IsClosed: true } values && !values.Names.ContainsKey((int)bits)
            ? NotInEnum(values, (int)bits)
            : null,
        ProtoWire.Fixed64 => reader.TryTake(8, out _) ? null : Fault.Truncated(),
        ProtoWire.Fixed32 => reader.TryTake(4, out _) ? null : Fault.Truncated(),
        _ => new Fault("the wire type does not exist. Check the serializer and the message indexes."),
    };

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static Fault NotInEnum(ProtoEnum type, int number) =>
        new($"{number} is not a value of the closed enum {Excerpt.Of(type.FullName)}.");

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static Fault WrongWireType(ProtoField field, ProtoWire wire) => new(
        $"the wire type {(int)wire} does not fit {field.TypeName}. " +
        "Check that the record was written with the schema of its id.");

    /// <summary>Counts a repeated field's earlier items only now, so that valid payloads do not pay for it.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static Fault Locate(Fault fault, ProtoField? field, int number, ReadOnlySpan<byte> before)
    {
        if (field is { IsRepeated: true, IsNumeric: false })
        {
            byte[] copy = ArrayPool<byte>.Shared.Rent(before.Length);
            before.CopyTo(copy);
            fault.At(ProtoScalars.Read(copy.AsMemory(0, before.Length)).Count(value => value.Number == number));
            ArrayPool<byte>.Shared.Return(copy);
        }

        return fault.In(field?.Name ?? $"#{number}");
    }

    private struct RequiredFields(ProtoMessage type)
    {
        private readonly bool[]? _many = type.Required.Length > 64 ? new bool[type.Required.Length] : null;
        private ulong _few;

        public void Add(int index)
        {
            _few |= 1UL << index;
            _many?[index] = true;
        }

        public readonly Fault? Check() => type.Required.Length == 0 ? null : FirstMissing();

        private readonly Fault? FirstMissing()
        {
            for (int i = 0; i < type.Required.Length; i++)
            {
                if (!(_many?[i] ?? ((_few >> i) & 1) != 0))
                {
                    return new Fault("the required field is missing. Set it.").In(type.Required[i].Name);
                }
            }

            return null;
        }
    }
}
