using System.Globalization;
using System.Text.RegularExpressions;

namespace Broker.Schemas;

/// <summary>Reads a pattern's classes and escapes by ECMAScript's rules. Throws an ArgumentException.</summary>
internal sealed partial class CharacterSetReader(string source, bool ignoresCase)
{
    private const string Digits = "30-39";
    private const string Word = "30-39 41-5A 5F 61-7A";
    private const string Spaces = "9-D 20 A0 1680 2000-200A 2028-2029 202F 205F 3000 FEFF";
    private const string LineEnds = "A D 2028-2029";

    /// <summary>Whether the pattern names half of a surrogate pair, and so was written for UTF-16 code units.</summary>
    public bool HasSurrogate { get; private set; }

    /// <summary>Reads a class, or a character that .NET would match differently. Null for anything else.</summary>
    public CharacterSet? Read(ref int at)
    {
        switch (source.AsSpan(at))
        {
            case ['.', ..]:
                at++;
                return CharacterSet.Of(LineEnds, isNegated: true);
            case ['[', ..]:
                return ReadClass(ref at);
            case ['\\'] or ['\\', 'd' or 'D' or 'w' or 'W' or 's' or 'S' or 'p' or 'P' or 'u' or 'c', ..]:
            case [>= '\uD800' and <= '\uDFFF', ..] or ['\\', >= '\uD800' and <= '\uDFFF', ..]:
            case [PatternAlphabet.DottedI, ..]:
                return ReadAtom(ref at);
            default:
                return null;
        }
    }

    private static int Hex(ReadOnlySpan<char> digits) =>
        int.Parse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);

    [GeneratedRegex(
        @"\G(?:[pP]\{[^}]+\}|u\{[0-9a-fA-F]{1,6}\}|u[dD][89abAB][0-9a-fA-F]{2}\\u[dD][c-fC-F][0-9a-fA-F]{2}|" +
        @"u[0-9a-fA-F]{4}|x[0-9a-fA-F]{2}|c[a-zA-Z]|[0-3][0-7]{0,2}|[4-7][0-7]?|[\uD800-\uDBFF].|[^pPuxc])")]
    private static partial Regex Escape();

    private CharacterSet ReadClass(ref int at)
    {
        var set = new CharacterSet { IsNegated = source.AsSpan(at) is [_, '^', ..] };
        for (at += set.IsNegated ? 2 : 1; source.AsSpan(at) is not [']', ..];)
        {
            var atom = at < source.Length ? ReadAtom(ref at) : throw new ArgumentException("a class has no end");
            if (atom.Single is not { } first || source.AsSpan(at) is not ['-', not ']', ..])
            {
                set.Add(atom);
                continue;
            }

            // Beside a class such as \d, a hyphen stands for itself.
            at++;
            var end = ReadAtom(ref at);
            set.Add(end);
            set.Ranges.AddRange(end.Single is not { } last ? [(first, first), ('-', '-')]
                : first <= last ? [(first, last)]
                : throw new ArgumentException("a range of characters is reversed"));
        }

        at++;
        return set;
    }

    private CharacterSet ReadAtom(ref int at)
    {
        if (source[at] != '\\')
        {
            int literal = char.ConvertToUtf32(source, at);
            at += literal > char.MaxValue ? 2 : 1;
            return CharacterSet.Of(literal);
        }

        string escape = Escape().Match(source, at + 1).Value;
        at += 1 + escape.Length;
        return escape switch
        {
            "" => throw new ArgumentException("it has an incomplete escape"),
            "d" => CharacterSet.Of(Digits),
            "D" => CharacterSet.Of(Digits).Complement(),
            "s" => CharacterSet.Of(Spaces),
            "S" => CharacterSet.Of(Spaces).Complement(),
            "w" => CharacterSet.Of(Word),

            // These three letters are other cases of ASCII ones.
            "W" => CharacterSet.Of(ignoresCase ? Word + " 130 17F 212A" : Word).Complement(),
            ['p' or 'P', ..] => Property(escape),
            _ => CharacterSet.Of(CodePointOf(escape)),
        };
    }

    private CharacterSet Property(string escape)
    {
        string name = escape[2..^1];
        if (name.StartsWith("Is", StringComparison.Ordinal))
        {
            return new CharacterSet { Blocks = "\\" + escape };
        }
        var set = UnicodeProperties.Find(name) ?? throw new ArgumentException(
            $"the Unicode property {Excerpt.Of(name)} is not supported, unlike general categories and ranges");
        return escape[0] == 'P' ? set.Complement() : set;
    }

    private int CodePointOf(string escape)
    {
        int value = escape switch
        {
            ['u', '{', .. var digits, _] => Hex(digits),
            ['u', ..] and { Length: > 5 } =>
                char.ConvertToUtf32((char)Hex(escape.AsSpan(1, 4)), (char)Hex(escape.AsSpan(7))),
            ['u' or 'x', .. var digits] => Hex(digits),
            ['c', var letter] => letter % 32,
            [>= '0' and <= '7', ..] => Convert.ToInt32(escape, 8),
            _ => "abtnvfre".IndexOf(escape[0]) is >= 0 and int control
                ? "\a\b\t\n\v\f\r\e"[control]
                : char.ConvertToUtf32(escape, 0),
        };
        HasSurrogate |= value is >= 0xD800 and <= 0xDFFF;
        return value <= CharacterSet.MaxCodePoint ? value : throw new ArgumentException("an escape is beyond Unicode");
    }
}
