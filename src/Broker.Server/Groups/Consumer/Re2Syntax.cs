using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Broker.Server.Groups.Consumer;

/// <summary>
/// Translates an RE2 expression into .NET's syntax, and rejects what only .NET has. Misplaced quantifiers and
/// unbalanced parentheses are passed through, since .NET rejects them too.
/// </summary>
internal sealed partial class Re2Syntax(string text)
{
    private const int MaxRepeat = 1000;

    private readonly HashSet<string> _groupNames = [];
    private int _at;

    /// <exception cref="ArgumentException">The text is not valid RE2.</exception>
    public string Translate()
    {
        var result = new StringBuilder();
        while (_at < text.Length)
            result.Append(NextToken());
        return result.ToString();
    }

    private string NextToken()
    {
        if (Take(Quoted()) is { } quoted)
            return Regex.Escape(quoted[1].Value);
        if (Take(Repeat()) is { } repeat)
            return IsRepeatCount(repeat[1]) && IsRepeatCount(repeat[2]) ? repeat[0].Value : throw Invalid();
        if (Take("(?"))
            return GroupStart();
        if (Take(Operator()) is { } unchanged)
            return unchanged[0].Value;
        if (Take("["))
            return BracketClass();
        if (EscapedClass() is { } members)
            return $"[{members}]";

        int literal = Character();
        return literal <= char.MaxValue ? Re2Classes.Escape(literal) : $"(?:{char.ConvertFromUtf32(literal)})";
    }

    private string GroupStart()
    {
        if (Take(GroupName()) is { } name)
            return _groupNames.Add(name[1].Value) ? "(?:" : throw Invalid();

        // U swaps greedy and lazy, which cannot change whether a whole name matches. .NET's n is as harmless.
        return Take(Flags()) is { } flags ? $"(?n{flags[0].Value.Replace('U', 'n')}" : throw Invalid();
    }

    private string BracketClass()
    {
        var members = new StringBuilder(Take("^") ? "[^" : "[");
        do
        {
            members.Append(Take(PosixClass()) is { } posix
                ? Re2Classes.Posix(posix[2].Value, negated: posix[1].Success) ?? throw Invalid()
                : EscapedClass() ?? Range());
        }
        while (!Take("]"));
        return members.Append(']').ToString();
    }

    private string Range()
    {
        int low = Character();
        int high = !text.AsSpan(_at).StartsWith("-]") && Take("-") ? Character() : low;
        return low <= high ? Re2Classes.Range(low, high) : throw Invalid();
    }

    private string? EscapedClass()
    {
        if (Take(PerlClass()) is { } perl)
            return Re2Classes.Perl(perl[1].Value[0]);
        return Take(UnicodeClass()) is { } unicode
            ? Re2Classes.Unicode(unicode["name"].Value, negated: unicode[1].Value == "P" != unicode[2].Success)
            : null;
    }

    private int Character()
    {
        if (Take(Octal()) is { } octal)
            return Convert.ToInt32(octal[1].Value, 8);
        if (Take(Hex()) is { } hex)
            return Convert.ToInt32(hex["digits"].Value, 16) is <= 0x10FFFF and int code ? code : throw Invalid();

        bool isEscaped = Take(@"\");
        if (_at == text.Length || !Rune.TryGetRuneAt(text, _at, out Rune rune))
            throw Invalid();
        _at += rune.Utf16SequenceLength;
        if (!isEscaped || !rune.IsAscii || !Rune.IsLetterOrDigit(rune))
            return rune.Value;
        return "afnrtv".IndexOf((char)rune.Value) is >= 0 and int control ? "\a\f\n\r\t\v"[control] : throw Invalid();
    }

    private bool Take(string token)
    {
        bool isNext = text.AsSpan(_at).StartsWith(token);
        _at += isNext ? token.Length : 0;
        return isNext;
    }

    private GroupCollection? Take(Regex token)
    {
        Match match = token.Match(text, _at);
        _at += match.Length;
        return match.Success ? match.Groups : null;
    }

    private ArgumentException Invalid() => new($"Invalid RE2 syntax at position {_at}.");

    private static bool IsRepeatCount(Group count) =>
        !count.Success || (int.TryParse(count.Value, CultureInfo.InvariantCulture, out int n) && n <= MaxRepeat);

    [GeneratedRegex(@"\G\\Q((?s).*?)(?:\\E|\z)")]
    private static partial Regex Quoted();

    [GeneratedRegex(@"\G\{(0|[1-9][0-9]*)(?:,(0|[1-9][0-9]*)?)?\}")]
    private static partial Regex Repeat();

    [GeneratedRegex(@"\G(?:[()|*+?.^$]|\\[AzbB])")]
    private static partial Regex Operator();

    [GeneratedRegex(@"\GP?<([A-Za-z0-9_]+)>")]
    private static partial Regex GroupName();

    [GeneratedRegex(@"\G[imsU]*(?:-[imsU]+)?[:)]")]
    private static partial Regex Flags();

    [GeneratedRegex(@"\G\[:(\^)?(.*?):\]")]
    private static partial Regex PosixClass();

    [GeneratedRegex(@"\G\\([dswDSW])")]
    private static partial Regex PerlClass();

    [GeneratedRegex(@"\G\\([pP])(?:(?<name>[A-Z])|\{(\^)?(?<name>[A-Za-z_]+)\})")]
    private static partial Regex UnicodeClass();

    [GeneratedRegex(@"\G\\(0[0-7]{0,2}|[1-7][0-7]{1,2})")]
    private static partial Regex Octal();

    [GeneratedRegex(@"\G\\x(?:(?<digits>[0-9A-Fa-f]{2})|\{0*(?<digits>[0-9A-Fa-f]{1,6})\})")]
    private static partial Regex Hex();
}
