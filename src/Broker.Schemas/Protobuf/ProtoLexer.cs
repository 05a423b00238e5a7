using System.Globalization;
using System.Text;

namespace Broker.Schemas;

internal enum ProtoToken
{
    End,
    Identifier,
    Number,
    String,
    Symbol,
}

/// <summary>The tokens of .proto text, one at a time.</summary>
internal sealed class ProtoLexer
{
    private readonly SchemaSource _source;
    private readonly string _text;
    private int _end;

    public ProtoLexer(SchemaSource source)
    {
        (_source, _text) = (source, source.Text);
        Next();
    }

    public ProtoToken Kind { get; private set; }

    /// <summary>The current token as it is written.</summary>
    public string Text { get; private set; } = "";

    public int Offset { get; private set; }

    /// <summary>The token this many after the current one.</summary>
    public string Peek(int ahead)
    {
        var copy = (ProtoLexer)MemberwiseClone();
        for (; ahead > 0; ahead--)
        {
            copy.Next();
        }

        return copy.Text;
    }

    public SchemaException Error(string message, int? offset = null) => _source.Error(offset ?? Offset, message);

    public SchemaException Expected(string what) => Error(
        $"expected {what}, but found {(Kind == ProtoToken.End ? "the end of the text" : $"'{Excerpt.Of(Text)}'")}. " +
        "Fix the syntax here or just before.");

    /// <summary>Returns the current token and moves to the next.</summary>
    public string Next()
    {
        string current = Text;
        int at = Offset = SkipBlanks(_end);
        char first = At(at);
        Kind = at == _text.Length ? ProtoToken.End
            : char.IsAsciiLetter(first) || first == '_' ? ProtoToken.Identifier
            : char.IsAsciiDigit(first) || (first == '.' && char.IsAsciiDigit(At(at + 1))) ? ProtoToken.Number
            : first is '"' or '\'' ? ProtoToken.String : ProtoToken.Symbol;
        _end = Kind switch
        {
            ProtoToken.End => at,
            ProtoToken.Symbol => at + 1,
            ProtoToken.String => EndOfString(at),
            _ => EndOfWord(at),
        };
        Text = _text[at.._end];
        return current;
    }

    public bool Accept(string token)
    {
        if (Text != token)
        {
            return false;
        }

        Next();
        return true;
    }

    public void Expect(string token)
    {
        if (!Accept(token))
        {
            throw Expected($"'{token}'");
        }
    }

    public string Identifier() => Kind == ProtoToken.Identifier ? Next() : throw Expected("a name");

    /// <summary>A name with dots, and perhaps a leading one.</summary>
    public string QualifiedName()
    {
        var name = new StringBuilder(Accept(".") ? "." : "").Append(Identifier());
        while (name.Length <= SchemaLimits.MaxNameLength && Accept("."))
        {
            name.Append('.').Append(Identifier());
        }

        return name.Length <= SchemaLimits.MaxNameLength + 1 && Text != "."
            ? name.ToString()
            : throw Error($"a name is longer than {SchemaLimits.MaxNameLength} characters. Shorten it.");
    }

    public Int128 Integer(Int128 min, Int128 max)
    {
        int start = Offset;
        bool negative = Accept("-");
        Int128 value = TryUnsigned(out ulong magnitude) ? magnitude : throw Expected("an integer");
        value = negative ? -value : value;
        Next();
        return value >= min && value <= max
            ? value
            : throw Error($"{value} is out of range. Use a number from {min} to {max}.", start);
    }

    /// <summary>Reads the current token as a decimal, octal or hexadecimal integer, without moving on.</summary>
    public bool TryUnsigned(out ulong value)
    {
        (int radix, int start) = Text is ['0', 'x' or 'X', _, ..] ? (16, 2) : (Text is ['0', ..] ? 8 : 10, 0);
        UInt128 total = 0;
        bool valid = Kind == ProtoToken.Number;
        for (int at = start; valid && at < Text.Length; at++)
        {
            total = (total * (uint)radix) + (uint)Digit(Text[at]);
            valid = Digit(Text[at]) < radix && total <= ulong.MaxValue;
        }

        value = (ulong)total;
        return valid;
    }

    /// <summary>A number without a sign, inf or nan.</summary>
    public double Float()
    {
        double value = Text == "inf" ? double.PositiveInfinity : Text == "nan" ? double.NaN
            : TryUnsigned(out ulong integer) ? integer
            : Kind == ProtoToken.Number &&
                double.TryParse(Text, NumberStyles.Float, CultureInfo.InvariantCulture, out double real) ? real
            : throw Expected("a number");
        Next();
        return value;
    }

    public string String() => Encoding.UTF8.GetString(Bytes());

    /// <summary>One or more adjacent string literals.</summary>
    public byte[] Bytes()
    {
        var bytes = Kind == ProtoToken.String ? new ByteWriter() : throw Expected("a string in quotes");
        for (; Kind == ProtoToken.String; Next())
        {
            var rest = Text.AsSpan(1, Text.Length - 2);
            while (!rest.IsEmpty)
            {
                int plain = rest.IndexOf('\\') is >= 0 and int escape ? escape : rest.Length;
                Encoding.UTF8.GetBytes(rest[..plain], bytes.Append(Encoding.UTF8.GetByteCount(rest[..plain])));
                rest = plain == rest.Length ? default : Unescape(rest[(plain + 1)..], bytes);
            }
        }

        return bytes.Written.ToArray();
    }

    private static int Digit(char letter) =>
        char.IsAsciiDigit(letter) ? letter - '0' : char.IsAsciiHexDigit(letter) ? (letter | 0x20) - 'a' + 10 : 99;

    private ReadOnlySpan<char> Unescape(ReadOnlySpan<char> text, ByteWriter bytes)
    {
        if ("abfnrtv\\'\"?".IndexOf(text[0]) is >= 0 and int simple)
        {
            bytes.Append(1)[0] = "\a\b\f\n\r\t\v\\'\"?"u8[simple];
            return text[1..];
        }

        (int radix, int start, int end) = text[0] switch
        {
            'x' or 'X' => (16, 1, 3),
            'u' => (16, 1, 5),
            'U' => (16, 1, 9),
            _ => (8, 0, 3),
        };
        long value = 0;
        int at = start;
        for (; at < Math.Min(end, text.Length) && Digit(text[at]) < radix; at++)
        {
            value = (value * radix) + Digit(text[at]);
        }

        if (at == start || (end > 3 && (at < end || !Rune.IsValid((uint)value))))
        {
            throw Error("the string has an invalid escape. Write \\\\ for a backslash.");
        }

        bytes.Write(end > 3 ? Encoding.UTF8.GetBytes(new Rune((uint)value).ToString()) : [(byte)value]);
        return text[at..];
    }

    private char At(int offset) => offset < _text.Length ? _text[offset] : '\0';

    private int SkipBlanks(int at)
    {
        while (true)
        {
            if (char.IsWhiteSpace(At(at)))
            {
                at++;
            }
            else if (At(at) == '/' && At(at + 1) == '/')
            {
                at = _text.AsSpan(at).IndexOfAny('\n', '\r') is >= 0 and int length ? at + length : _text.Length;
            }
            else if (At(at) == '/' && At(at + 1) == '*')
            {
                at = _text.IndexOf("*/", at + 2, StringComparison.Ordinal) is >= 0 and int end
                    ? end + 2
                    : throw Error("the comment never ends. Close it with */.", at);
            }
            else
            {
                return at;
            }
        }
    }

    private int EndOfWord(int at)
    {
        bool number = Kind == ProtoToken.Number;
        while (char.IsAsciiLetterOrDigit(At(at)) || At(at) == '_' ||
            (number && (At(at) == '.' || (At(at) is '+' or '-' && At(at - 1) is 'e' or 'E'))))
        {
            at++;
        }

        return at;
    }

    private int EndOfString(int start)
    {
        for (int at = start + 1; at < _text.Length && _text[at] != '\n'; at += _text[at] == '\\' ? 2 : 1)
        {
            if (_text[at] == _text[start])
            {
                return at + 1;
            }
        }

        throw Error("the string does not end on its line. Close the quote.");
    }
}
