using System.Buffers.Binary;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace Broker.Schemas;

/// <summary>One field as it is on the wire: the bits of a number, or the content of anything else.</summary>
internal readonly record struct ProtoValue(int Number, ProtoWire Wire, ulong Bits, ReadOnlyMemory<byte> Bytes);

/// <summary>Protobuf's encodings of numbers, and reading the fields of a validated message.</summary>
internal static class ProtoScalars
{
    public static ulong Tag(int number, ProtoWire wire) => ((ulong)number << 3) | (uint)wire;

    public static (Int128 Min, Int128 Max) RangeOf(FieldType type) => type switch
    {
        FieldType.Uint64 or FieldType.Fixed64 => ((Int128)0, (Int128)ulong.MaxValue),
        FieldType.Uint32 or FieldType.Fixed32 => (0, uint.MaxValue),
        FieldType.Int64 or FieldType.Sint64 or FieldType.Sfixed64 => (long.MinValue, long.MaxValue),
        _ => (int.MinValue, int.MaxValue),
    };

    public static Int128 ToInteger(FieldType type, ulong bits) => type switch
    {
        FieldType.Uint64 or FieldType.Fixed64 => (Int128)bits,
        FieldType.Uint32 or FieldType.Fixed32 => (uint)bits,
        FieldType.Int64 or FieldType.Sfixed64 => (long)bits,
        FieldType.Sint64 => (long)(bits >> 1) ^ -(long)(bits & 1),
        FieldType.Sint32 => (int)((uint)bits >> 1) ^ -(int)(bits & 1),
        _ => (int)bits,
    };

    public static ulong ToBits(FieldType type, Int128 value) =>
        (ulong)(type is FieldType.Sint32 or FieldType.Sint64 ? (value << 1) ^ (value >> 127) : value);

    public static double ToFloat(FieldType type, ulong bits) =>
        type == FieldType.Float ? BitConverter.UInt32BitsToSingle((uint)bits) : BitConverter.UInt64BitsToDouble(bits);

    public static IEnumerable<ProtoValue> Read(ReadOnlyMemory<byte> message)
    {
        while (!message.IsEmpty)
        {
            yield return Next(ref message);
        }
    }

    /// <summary>The numbers of a packed value, or else the value itself.</summary>
    public static IEnumerable<ProtoValue> Unpack(ProtoField field, ProtoValue value)
    {
        if (value.Wire == field.Wire)
        {
            yield return value;
            yield break;
        }

        for (var rest = value.Bytes; !rest.IsEmpty;)
        {
            yield return Content(field.Number, field.Wire, ref rest);
        }
    }

    private static ProtoValue Next(ref ReadOnlyMemory<byte> rest)
    {
        var value = NextFlat(ref rest);
        if (value.Wire != ProtoWire.StartGroup)
        {
            return value;
        }

        var content = rest;
        int length = 0;
        for (int depth = 1; depth > 0;)
        {
            length = content.Length - rest.Length;
            depth += NextFlat(ref rest).Wire switch { ProtoWire.StartGroup => 1, ProtoWire.EndGroup => -1, _ => 0 };
        }

        return value with { Bytes = content[..length] };
    }

    private static ProtoValue NextFlat(ref ReadOnlyMemory<byte> rest)
    {
        ulong tag = Content(0, ProtoWire.Varint, ref rest).Bits;
        return Content((int)(tag >> 3), (ProtoWire)(tag & 7), ref rest);
    }

    private static ProtoValue Content(int number, ProtoWire wire, ref ReadOnlyMemory<byte> rest)
    {
        var reader = new ByteReader(rest.Span);
        ulong bits = wire switch
        {
            ProtoWire.Varint or ProtoWire.Bytes => reader.Varint(),
            ProtoWire.Fixed64 => BinaryPrimitives.ReadUInt64LittleEndian(reader.Take(8)),
            ProtoWire.Fixed32 => BinaryPrimitives.ReadUInt32LittleEndian(reader.Take(4)),
            _ => 0,
        };
        var bytes = rest.Slice(reader.Position, wire == ProtoWire.Bytes ? (int)bits : 0);
        rest = rest[(reader.Position + bytes.Length)..];
        return new ProtoValue(number, wire, bits, bytes);
    }
}
