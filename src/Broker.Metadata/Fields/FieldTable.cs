using System.Buffers;
using System.Text;

namespace Broker.Metadata.Fields;

/// <summary>
/// An AMQP 0-9-1 field table: arguments or message headers. It is a validated view of the encoded bytes, so it takes no
/// more memory than those, and is forwarded unchanged. The default is empty. Immutable.
/// </summary>
internal readonly record struct FieldTable
{
    /// <summary>Levels of tables and arrays, including the outermost table.</summary>
    public const int MaxDepth = 32;

    public const int MaxNameBytes = byte.MaxValue;

    internal FieldTable(ReadOnlyMemory<byte> encoded) => Encoded = encoded;

    public static FieldTable Empty => default;

    /// <summary>Without the four bytes of length that precede it in a frame.</summary>
    public ReadOnlyMemory<byte> Encoded { get; }

    public bool IsEmpty => Encoded.IsEmpty;

    /// <summary>In encoded order. A name may repeat.</summary>
    public IEnumerable<(string Name, FieldValue Value)> Fields =>
        FieldCodec.FieldsOf(Encoded).Select(each => (Encoding.UTF8.GetString(each.Name.Span), each.Value));

    /// <summary>The first field of that name, or a missing value. Searches linearly, without allocating.</summary>
    public FieldValue this[string name]
    {
        get
        {
            if (IsEmpty)
                return default;
            Span<byte> wanted = stackalloc byte[MaxNameBytes];
            return Encoding.UTF8.TryGetBytes(name, wanted, out int length) ? Find(wanted[..length]) : default;
        }
    }

    /// <summary>Does not copy the bytes. False if they are malformed, or nested too deeply.</summary>
    public static bool TryParse(ReadOnlyMemory<byte> encoded, out FieldTable table)
    {
        bool isValid = FieldCodec.IsValid(new(FieldKind.Table, encoded), MaxDepth);
        table = isValid ? new(encoded) : default;
        return isValid;
    }

    /// <summary>Leaves out missing values.</summary>
    /// <exception cref="ArgumentException">A name exceeds <see cref="MaxNameBytes"/>.</exception>
    public static FieldTable Of(params IEnumerable<(string Name, FieldValue Value)> fields) =>
        Encode(fields.Select(each => ((ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(each.Name), each.Value)));

    /// <summary>Replaces or adds a field. A missing value removes it.</summary>
    public FieldTable With(string name, FieldValue value)
    {
        byte[] key = Encoding.UTF8.GetBytes(name);
        return Encode(
            FieldCodec.FieldsOf(Encoded).Where(old => !old.Name.Span.SequenceEqual(key)).Append((key, value)));
    }

    public FieldTable Without(string name) => this[name].IsMissing ? this : With(name, default);

    /// <summary>A copy, sorted by name and with 64-bit integers, so that equal arguments are equal bytes.</summary>
    public FieldTable Normalize() => IsEmpty ? default : Encode(FieldCodec.FieldsOf(Encoded)
        .OrderBy(each => Encoding.Latin1.GetString(each.Name.Span), StringComparer.Ordinal)
        .Select(each => (each.Name, each.Value.AsInteger is { } number ? FieldValue.Of(number) : each.Value)));

    public bool Equals(FieldTable other) => Encoded.Span.SequenceEqual(other.Encoded.Span);

    public override int GetHashCode() => Encoded.Length;

    public override string ToString() => string.Join(", ", Fields.Select(each => $"{each.Name}={each.Value}"));

    private static FieldTable Encode(IEnumerable<(ReadOnlyMemory<byte> Name, FieldValue Value)> fields)
    {
        var bytes = new ArrayBufferWriter<byte>();
        foreach ((ReadOnlyMemory<byte> name, FieldValue value) in fields.Where(each => !each.Value.IsMissing))
        {
            if (name.Length > MaxNameBytes)
                throw new ArgumentException($"A field name has at most {MaxNameBytes} bytes.", nameof(fields));
            bytes.Write([(byte)name.Length]);
            bytes.Write(name.Span);
            FieldCodec.Write(bytes, value);
        }

        return new(bytes.WrittenSpan.ToArray());
    }

    private FieldValue Find(ReadOnlySpan<byte> wanted)
    {
        ReadOnlyMemory<byte> rest = Encoded;
        while (FieldCodec.TryReadField(ref rest, out ReadOnlyMemory<byte> name, out FieldValue value))
        {
            if (name.Span.SequenceEqual(wanted))
                return value;
        }

        return default;
    }
}
