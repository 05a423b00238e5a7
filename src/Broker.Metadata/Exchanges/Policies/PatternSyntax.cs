using System.Globalization;
using System.Text.RegularExpressions;

namespace Broker.Metadata.Exchanges.Policies;

/// <summary>A part of a regular expression.</summary>
internal abstract record PatternNode
{
    /// <summary>An expression for one character.</summary>
    public sealed record Character(string Expression) : PatternNode;

    /// <summary>An expression for a position, such as <c>^</c> or <c>\b</c>.</summary>
    public sealed record Anchor(string Expression) : PatternNode;

    /// <summary>Alternatives, each of which is a sequence.</summary>
    public sealed record Choice(PatternNode[][] Alternatives) : PatternNode;

    /// <param name="Max">Null without a limit.</param>
    public sealed record Repetition(PatternNode Body, int Min, int? Max) : PatternNode;

    public sealed record Lookaround(PatternNode Body, bool IsAhead, bool IsNegative) : PatternNode;
}

/// <summary>Parses the regular expressions that <see cref="LookaroundAutomaton"/> can match.</summary>
internal sealed partial class PatternSyntax
{
    private const int MaxDepth = 16;

    private readonly string _text;
    private int _position;

    private PatternSyntax(string text) => _text = text;

    /// <exception cref="ArgumentException">It is not a regular expression.</exception>
    /// <exception cref="NotSupportedException">It has a backreference, an option or an atomic group.</exception>
    public static PatternNode Parse(string expression)
    {
        // This reports the malformed ones, so that the parser meets none.
        _ = new Regex(expression, RegexOptions.CultureInvariant);
        return new PatternSyntax(expression).ReadChoice(depth: 0);
    }

    private PatternNode.Choice ReadChoice(int depth)
    {
        if (depth > MaxDepth)
            throw new NotSupportedException();
        List<List<PatternNode>> alternatives = [[]];
        while (_position < _text.Length && _text[_position] != ')')
        {
            if (_text[_position] == '|')
            {
                _position++;
                alternatives.Add([]);
            }
            else
            {
                alternatives[^1].Add(ReadRepetition(ReadAtom(depth)));
            }
        }

        return new([.. alternatives.Select(each => each.ToArray())]);
    }

    private PatternNode ReadAtom(int depth)
    {
        Match atom = Read(Atom()) ?? throw new NotSupportedException();
        if (atom.Groups["anchor"].Success)
            return new PatternNode.Anchor(atom.Value);
        if (!atom.Groups["group"].Success)
            return new PatternNode.Character(atom.Value);

        PatternNode body = ReadChoice(depth + 1);
        _position++;
        return atom.Value is [.., '=' or '!']
            ? new PatternNode.Lookaround(body, IsAhead: atom.Value[2] != '<', IsNegative: atom.Value[^1] == '!')
            : body;
    }

    private PatternNode ReadRepetition(PatternNode body)
    {
        if (Read(Quantifier()) is not { } found)
            return body;
        (int min, int? max) = found.Value[0] switch
        {
            '*' => (0, null),
            '+' => (1, null),
            '?' => (0, 1),
            _ => (Number("min")!.Value, Number(found.Groups["max"].Success ? "max" : "min")),
        };
        return new PatternNode.Repetition(body, min, max);

        int? Number(string name) =>
            found.Groups[name].Length == 0 ? null : int.Parse(found.Groups[name].Value, CultureInfo.InvariantCulture);
    }

    private Match? Read(Regex token)
    {
        Match found = token.Match(_text, _position);
        _position += found.Length;
        return found.Success ? found : null;
    }

    [GeneratedRegex(
        @"\G(?:(?<group>\((?:\?(?::|<?[=!]|<\w+>)|(?!\?)))|(?<anchor>[$^]|\\[AbBzZ])|\[(?>\^?\]?)(?>\\.|[^\]\\])*\]"
        + @"|\\(?:[pP]\{\w+\}|x[0-9a-fA-F]{2}|[dDsSwWnrt]|[^\w<'])|[^\\(\[])")]
    private static partial Regex Atom();

    /// <summary>A lazy quantifier matches the same names.</summary>
    [GeneratedRegex(@"\G(?:[*+?]|\{(?<min>[0-9]+)(?:,(?<max>[0-9]*))?\})\??")]
    private static partial Regex Quantifier();
}
