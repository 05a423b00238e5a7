using System.Buffers.Binary;
using System.Text;

namespace Broker.Amqp.Wire;

/// <summary>One AMQP value, read in place. Its bytes passed <see cref="TypeValidator"/>. The default is null.</summary>
internal readonly ref struct Encoded(ReadOnlySpan<byte> bytes)
{
    public ReadOnlySpan<byte> Bytes { get; } = bytes;

    public byte Code => Bytes.IsEmpty ? (byte)0x40 : Bytes[0];

    public bool IsNull => Code == 0x40;

    public bool IsDescribed => Code == 0;

    public bool IsBinary => Code is 0xa0 or 0xb0;

    public bool IsString => Code is 0xa1 or 0xb1;

    /// <summary>A string or a symbol.</summary>
    public bool IsText => IsString || Code is 0xa3 or 0xb3;

    public bool IsList => Code is 0x45 or 0xc0 or 0xd0;

    public bool IsMap => Code is 0xc1 or 0xd1;

    /// <summary>The bytes after the format code and the size.</summary>
    public ReadOnlySpan<byte> Content => Bytes.IsEmpty ? default : Bytes[(1 + SizeWidth(Code))..];

    public Encoded Descriptor => First(Bytes[1..]);

    public Encoded Described => new(Bytes[(1 + Descriptor.Bytes.Length)..]);

    /// <summary>The elements of a list, or a map's keys and values in turn. Empty for any other type.</summary>
    public EncodedItems Items => new(Code is >= 0xc0 and <= 0xd1 ? Content[SizeWidth(Code)..] : default);

    public bool? Boolean => Code switch
    {
        0x41 => true,
        0x42 => false,
        0x56 => Bytes[1] != 0,
        _ => null,
    };

    /// <summary>Any integer or timestamp that fits a long.</summary>
    public long? Integer => Code switch
    {
        0x43 or 0x44 => 0,
        0x50 or 0x52 or 0x53 => Bytes[1],
        0x51 or 0x54 or 0x55 => (sbyte)Bytes[1],
        0x60 => BinaryPrimitives.ReadUInt16BigEndian(Content),
        0x61 => BinaryPrimitives.ReadInt16BigEndian(Content),
        0x70 => BinaryPrimitives.ReadUInt32BigEndian(Content),
        0x71 => BinaryPrimitives.ReadInt32BigEndian(Content),
        0x81 or 0x83 => BinaryPrimitives.ReadInt64BigEndian(Content),
        0x80 when Bytes[1] < 0x80 => BinaryPrimitives.ReadInt64BigEndian(Content),
        _ => null,
    };

    /// <summary>A scalar as a bool, long, ulong, float, double, string or Guid. Null for any other type.</summary>
    public object? Scalar => (object?)Boolean ?? (object?)Integer ?? Code switch
    {
        0x72 => (object)BinaryPrimitives.ReadSingleBigEndian(Content),
        0x73 => Rune.TryCreate(BinaryPrimitives.ReadUInt32BigEndian(Content), out Rune rune) ? rune.ToString() : null,
        0x80 => BinaryPrimitives.ReadUInt64BigEndian(Content),
        0x82 => BinaryPrimitives.ReadDoubleBigEndian(Content),
        0x98 => new Guid(Content, bigEndian: true),
        _ => IsText ? Encoding.UTF8.GetString(Content) : null,
    };

    /// <summary>A field of a list; null beyond its end.</summary>
    public Encoded this[int index]
    {
        get
        {
            EncodedItems items = Items;
            for (; index > 0 && !items.IsEmpty; index--)
                items.Next();
            return items.Next();
        }
    }

    /// <summary>The value at the start of <paramref name="bytes"/>.</summary>
    public static Encoded First(ReadOnlySpan<byte> bytes)
    {
        byte code = bytes[0];
        if (code == 0)
        {
            int descriptor = 1 + First(bytes[1..]).Bytes.Length;
            return new(bytes[..(descriptor + First(bytes[descriptor..]).Bytes.Length)]);
        }

        return new(bytes[..(SizeWidth(code) switch
        {
            0 => 1 + FixedWidth(code),
            1 => 2 + bytes[1],
            _ => 5 + BinaryPrimitives.ReadInt32BigEndian(bytes[1..]),
        })]);
    }

    /// <summary>The bytes of a type's size field; 0 if it has a fixed width.</summary>
    public static int SizeWidth(byte code) => code < 0xa0 ? 0 : (code & 0x10) == 0 ? 1 : 4;

    public static int FixedWidth(byte code) => (1 << ((code >> 4) - 4)) >> 1;

    /// <summary>The value under a string or symbol key of a map.</summary>
    public Encoded Find(ReadOnlySpan<byte> name)
    {
        for (EncodedItems items = Items; !items.IsEmpty;)
        {
            Encoded key = items.Next(), value = items.Next();
            if (key.IsText && key.Content.SequenceEqual(name))
                return value;
        }

        return default;
    }
}

/// <summary>Reads consecutive validated values.</summary>
internal ref struct EncodedItems(ReadOnlySpan<byte> bytes)
{
    private ReadOnlySpan<byte> _rest = bytes;

    public readonly bool IsEmpty => _rest.IsEmpty;

    /// <summary>Null after the last value.</summary>
    public Encoded Next()
    {
        Encoded next = _rest.IsEmpty ? default : Encoded.First(_rest);
        _rest = _rest[next.Bytes.Length..];
        return next;
    }
}
