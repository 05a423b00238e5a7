using System.Globalization;
using System.Text.RegularExpressions;

namespace Broker.Server.Groups.Consumer;

/// <summary>A part of a subscription's regular expression.</summary>
internal abstract record PatternNode
{
    /// <param name="Members">Has a bit for each ASCII character that matches.</param>
    public sealed record Character(UInt128 Members) : PatternNode;

    /// <param name="Kind">A, z, b or B, as after a backslash.</param>
    public sealed record Anchor(char Kind) : PatternNode;

    /// <summary>Alternatives, each of which is a sequence.</summary>
    public sealed record Choice(List<List<PatternNode>> Alternatives) : PatternNode;

    /// <param name="Max">Null without a limit.</param>
    public sealed record Repetition(PatternNode Body, int Min, int? Max) : PatternNode;
}

/// <summary>Parses what <see cref="Re2Syntax"/> writes, for names of ASCII characters without line breaks.</summary>
internal sealed partial class PatternParser
{
    private const int MaxDepth = 32;

    private static readonly string Ascii = string.Concat(Enumerable.Range(0, 128).Select(code => (char)code));

    private readonly string _text;
    private int _at;

    private PatternParser(string text) => _text = text;

    /// <exception cref="NotSupportedException">It is malformed, or nested too deeply.</exception>
    public static PatternNode Parse(string translated)
    {
        var parser = new PatternParser(translated);
        PatternNode root = parser.ReadChoice(ignoresCase: false, depth: 0);
        return parser._at == translated.Length ? root : throw new NotSupportedException();
    }

    private PatternNode.Choice ReadChoice(bool ignoresCase, int depth)
    {
        List<List<PatternNode>> alternatives = depth <= MaxDepth ? [[]] : throw new NotSupportedException();
        while (_at < _text.Length && _text[_at] != ')')
        {
            if (Take('|'))
                alternatives.Add([]);
            else if (_text[_at] != '(')
                alternatives[^1].Add(ReadRepetition(ReadAtom(ignoresCase)));
            else if (ReadGroup(ref ignoresCase, depth) is { } group)
                alternatives[^1].Add(ReadRepetition(group));
        }

        return new(alternatives);
    }

    /// <summary>Null for flags alone, which apply to the rest of the enclosing group.</summary>
    private PatternNode.Choice? ReadGroup(ref bool ignoresCase, int depth)
    {
        ReadOnlySpan<char> start = Take(GroupStart());
        bool ignoresInside = start.LastIndexOf('i') is >= 0 and int at ? !start[..at].Contains('-') : ignoresCase;
        if (start is [.., ')'])
        {
            ignoresCase = ignoresInside;
            return null;
        }

        PatternNode.Choice body = ReadChoice(ignoresInside, depth + 1);
        return Take(')') ? body : throw new NotSupportedException();
    }

    private PatternNode ReadAtom(bool ignoresCase) => Take(Atom()) switch
    {
        [] => throw new NotSupportedException(),
        "^" => new PatternNode.Anchor('A'),
        "$" => new PatternNode.Anchor('z'),
        ['\\', ('A' or 'z' or 'b' or 'B') and var kind] => new PatternNode.Anchor(kind),
        "." => new PatternNode.Character(UInt128.MaxValue),
        ['\\', 'u', '0', '0', < '8', _] literal when !ignoresCase => new PatternNode.Character(
            UInt128.One << int.Parse(literal[2..], NumberStyles.HexNumber, CultureInfo.InvariantCulture)),
        var expression => new PatternNode.Character(MembersOf(expression.ToString(), ignoresCase)),
    };

    private PatternNode ReadRepetition(PatternNode body)
    {
        ReadOnlySpan<char> quantifier = Take(Quantifier());
        if (quantifier.IsEmpty)
            return body;

        // A lazy quantifier matches the same names.
        Take('?');
        if (quantifier is not ['{', .. var counts, '}'])
            return new PatternNode.Repetition(body, quantifier is "+" ? 1 : 0, quantifier is "?" ? 1 : null);
        int comma = counts.IndexOf(',');
        int min = Number(comma < 0 ? counts : counts[..comma]);
        return new PatternNode.Repetition(body, min, counts is [.., ','] ? null : Number(counts[(comma + 1)..]));

        static int Number(ReadOnlySpan<char> digits) => int.Parse(digits, CultureInfo.InvariantCulture);
    }

    // .NET's interpreter is cheap to construct, and cannot backtrack over one character.
    private static UInt128 MembersOf(string expression, bool ignoresCase)
    {
        var options = RegexOptions.CultureInvariant | (ignoresCase ? RegexOptions.IgnoreCase : RegexOptions.None);
        UInt128 members = 0;
        foreach (ValueMatch match in new Regex(expression, options).EnumerateMatches(Ascii))
            members |= UInt128.One << match.Index;
        return members;
    }

    private bool Take(char token)
    {
        bool isNext = _at < _text.Length && _text[_at] == token;
        _at += isNext ? 1 : 0;
        return isNext;
    }

    /// <summary>Empty if the token is not next.</summary>
    private ReadOnlySpan<char> Take(Regex token)
    {
        Regex.ValueMatchEnumerator matches = token.EnumerateMatches(_text, _at);
        int length = matches.MoveNext() ? matches.Current.Length : 0;
        _at += length;
        return _text.AsSpan(_at - length, length);
    }

    [GeneratedRegex(@"\G\((?:\?[imns-]*[:)])?")]
    private static partial Regex GroupStart();

    [GeneratedRegex(@"\G(?:\[[^\]]*\]|\\u[0-9A-F]{4}|\\.|[^*+?{\\\[])")]
    private static partial Regex Atom();

    [GeneratedRegex(@"\G(?:[*+?]|\{[0-9]{1,4}(?:,[0-9]{0,4})?\})")]
    private static partial Regex Quantifier();
}
