using System.Buffers;
using System.Globalization;
using System.Text;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Broker.Metadata.Fields;

/// <summary>A well-formed value in its encoded form. The default is a missing value. Immutable.</summary>
internal readonly record struct FieldValue
{
    internal FieldValue(FieldKind kind, ReadOnlyMemory<byte> payload) => (Kind, Payload) = (kind, payload);

    public static FieldValue Void => new(FieldKind.Void, default);

    public FieldKind Kind { get; }

    /// <summary>Without the tag and the length. Numbers are big-endian.</summary>
    public ReadOnlyMemory<byte> Payload { get; }

    public bool IsMissing => Kind == FieldKind.Missing;

    public bool? AsBool => Kind == FieldKind.Bool ? Payload.Span[0] != 0 : null;

    /// <summary>An integer of any width.</summary>
    public long? AsInteger => Kind switch
    {
        FieldKind.I8 => (sbyte)Payload.Span[0],
        FieldKind.U8 => Payload.Span[0],
        FieldKind.I16 => ReadInt16BigEndian(Payload.Span),
        FieldKind.U16 => ReadUInt16BigEndian(Payload.Span),
        FieldKind.I32 => ReadInt32BigEndian(Payload.Span),
        FieldKind.U32 => ReadUInt32BigEndian(Payload.Span),
        FieldKind.I64 => ReadInt64BigEndian(Payload.Span),
        _ => null,
    };

    /// <summary>A floating-point number or a decimal.</summary>
    public double? AsDouble => Kind switch
    {
        FieldKind.F32 => ReadSingleBigEndian(Payload.Span),
        FieldKind.F64 => ReadDoubleBigEndian(Payload.Span),
        FieldKind.Scaled => ReadInt32BigEndian(Payload.Span[1..]) / Math.Pow(10, Payload.Span[0]),
        _ => null,
    };

    public long? AsTimestamp => Kind == FieldKind.Timestamp ? ReadInt64BigEndian(Payload.Span) : null;

    public string? AsText => Kind == FieldKind.Text ? Encoding.UTF8.GetString(Payload.Span) : null;

    public FieldTable? AsTable => Kind == FieldKind.Table ? new(Payload) : null;

    /// <summary>The elements of an array; none for any other value.</summary>
    public IEnumerable<FieldValue> Items => Kind == FieldKind.Array ? FieldCodec.ItemsOf(Payload) : [];

    public static FieldValue Of(string text) => new(FieldKind.Text, Encoding.UTF8.GetBytes(text));

    public static FieldValue Of(bool flag) => new(FieldKind.Bool, new[] { flag ? (byte)1 : (byte)0 });

    public static FieldValue Of(int number) => new(FieldKind.I32, Encode(number).AsMemory(4));

    public static FieldValue Of(long number) => new(FieldKind.I64, Encode(number));

    public static FieldValue Of(double number) => new(FieldKind.F64, Encode(BitConverter.DoubleToInt64Bits(number)));

    public static FieldValue Of(FieldTable table) => new(FieldKind.Table, table.Encoded);

    public static FieldValue OfTimestamp(long seconds) => new(FieldKind.Timestamp, Encode(seconds));

    public static FieldValue OfArray(IEnumerable<FieldValue> items)
    {
        var bytes = new ArrayBufferWriter<byte>();
        foreach (FieldValue item in items)
            FieldCodec.Write(bytes, item);
        return new(FieldKind.Array, bytes.WrittenMemory);
    }

    /// <summary>Does not copy the payload. Returns a missing value if it is malformed.</summary>
    public static FieldValue From(FieldKind kind, ReadOnlyMemory<byte> payload) =>
        FieldCodec.IsValid(new(kind, payload), FieldTable.MaxDepth - 1) ? new(kind, payload) : default;

    /// <summary>Compares as a headers exchange does, which ignores the width of a number.</summary>
    public bool IsEquivalentTo(FieldValue other) => this == other || Kind switch
    {
        FieldKind.Text or FieldKind.Bytes =>
            other.Kind is FieldKind.Text or FieldKind.Bytes && Payload.Span.SequenceEqual(other.Payload.Span),
        FieldKind.Bool => AsBool == other.AsBool,
        _ => AsInteger is { } number ? number == other.AsInteger : AsDouble is { } real && real == other.AsDouble,
    };

    public bool Equals(FieldValue other) => Kind == other.Kind && Payload.Span.SequenceEqual(other.Payload.Span);

    public override int GetHashCode() => ((int)Kind << 24) ^ Payload.Length;

    public override string ToString() => AsText
        ?? (AsInteger ?? AsTimestamp)?.ToString(CultureInfo.InvariantCulture)
        ?? AsDouble?.ToString(CultureInfo.InvariantCulture)
        ?? AsBool switch { true => "true", false => "false", null => Convert.ToBase64String(Payload.Span) };

    private static byte[] Encode(long number)
    {
        byte[] bytes = new byte[sizeof(long)];
        WriteInt64BigEndian(bytes, number);
        return bytes;
    }
}
