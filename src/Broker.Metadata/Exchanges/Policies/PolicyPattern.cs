using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace Broker.Metadata.Exchanges.Policies;

/// <summary>
/// A policy's regular expression, which may match any part of a name. Matching never backtracks. The usual
/// lookarounds are rewritten as further expressions that must not match, which often need no automaton. The others
/// need a <see cref="LookaroundAutomaton"/>. Thread-safe.
/// </summary>
internal sealed partial class PolicyPattern
{
    public const int MaxLength = 16 << 10;

    /// <summary>Of the automata that one virtual host's patterns need.</summary>
    public const int MaxCompiled = 100;

    /// <summary>A further one stays in the expression.</summary>
    private const int MaxLookarounds = 8;

    /// <summary>An automaton takes far more memory than its pattern, so only this many are kept.</summary>
    private const int MaxCached = 256;

    /// <summary>The inside of a group, in which further groups nest to any depth.</summary>
    private const string Group = @"(?<inner>(?>\\.|\[(?:\\.|[^\]\\])*\]|[^()\\\[]|(?<open>\()|(?<-open>\)))*)"
        + "(?(open)(?!))";

    /// <summary>Stands for an unescaped dot. No name has a line break.</summary>
    private const char Any = '\n';

    private static readonly ConditionalWeakTable<string, PolicyPattern> Parsed = [];
    private static readonly ConcurrentDictionary<string, Func<string, bool>> Automata = [];

    private readonly List<(Term Term, bool Matches)> _terms = [];

    private PolicyPattern(string pattern)
    {
        if (AnywhereExcept().Match(pattern) is { Success: true } nowhere)
        {
            _terms.Add((Term.Of(nowhere.Groups["inner"].Value), false));
            return;
        }

        // In 'a|b', a lookaround would apply to only one of the alternatives.
        while (_terms.Count < MaxLookarounds && !HasAlternatives(pattern)
            && NotAtStart().Match(pattern) is { Success: true } start)
        {
            _terms.Add((Term.Of($"^(?:{start.Groups["inner"].Value})"), false));
            pattern = "^" + pattern[start.Length..];
        }

        while (_terms.Count < MaxLookarounds && !HasAlternatives(pattern)
            && NotAtEnd().Match(pattern) is { Success: true } end)
        {
            _terms.Add((Term.Of($"(?:{end.Groups["inner"].Value})$"), false));
            pattern = pattern[..end.Index] + "$";
        }

        _terms.Add((Term.Of(pattern), true));
    }

    /// <summary>Why the pattern cannot be used, or null.</summary>
    public static string? Check(string pattern)
    {
        if (pattern.Length > MaxLength)
            return $"its pattern has more than {MaxLength} characters";
        try
        {
            // .NET would give a POSIX class another meaning.
            if (PosixClass().IsMatch(pattern))
                return "its pattern has a POSIX class; write a range such as [a-z] instead";
            Of(pattern)._terms.ForEach(each => each.Term.IsMatch(""));
            return null;
        }
        catch (ArgumentException malformed)
        {
            return $"its pattern is not a regular expression: {malformed.Message}";
        }
        catch (Exception costly) when (costly is NotSupportedException or RegexMatchTimeoutException)
        {
            return "its pattern is too large, or needs backtracking, as a backreference or an atomic group does; "
                + "simplify it, or exclude names with a policy of a higher priority";
        }
    }

    /// <param name="pattern">It has passed <see cref="Check"/>.</param>
    public static bool Matches(string pattern, string name)
    {
        foreach ((Term term, bool matches) in Of(pattern)._terms)
        {
            if (term.IsMatch(name) != matches)
                return false;
        }

        return true;
    }

    /// <summary>The expressions that need an automaton.</summary>
    public static IEnumerable<string> AutomataOf(string pattern) =>
        from each in Of(pattern)._terms where each.Term.Texts is null select each.Term.Expression;

    private static PolicyPattern Of(string pattern) => Parsed.GetValue(pattern, text => new(text));

    private static bool HasAlternatives(string pattern) => TopLevelBar().IsMatch(pattern);

    [GeneratedRegex(@"\A\^\((?:\?:)?\(\?!" + Group + @"\)\.\)\*\$\z", RegexOptions.None, 1000)]
    private static partial Regex AnywhereExcept();

    [GeneratedRegex(@"\A\^\(\?!" + Group + @"\)(?![*+?{])", RegexOptions.None, 1000)]
    private static partial Regex NotAtStart();

    [GeneratedRegex(@"(?<!\\)\(\?<!" + Group + @"\)\$\z", RegexOptions.None, 1000)]
    private static partial Regex NotAtEnd();

    [GeneratedRegex(@"\A" + Group + @"\|", RegexOptions.None, 1000)]
    private static partial Regex TopLevelBar();

    [GeneratedRegex(@"\[:\^?[a-z]+:\]")]
    private static partial Regex PosixClass();

    [GeneratedRegex(@"\\.|\.")]
    private static partial Regex EscapeOrDot();

    /// <summary>One text, or a group of texts, with optional anchors. A dot in a text matches any character.</summary>
    [GeneratedRegex(
        @"\A(?<start>\^)?(?<before>\.\*)?(?:(?<text>(?>(?:\\[^\w]|\.(?![*+?{])|[^\\.*+?^$|()\[\]{}])*))"
        + @"|\((?:\?:)?(?:(?<text>(?>(?:\\[^\w]|\.(?![*+?{])|[^\\.*+?^$|()\[\]{}])*))(?:\||(?=\))))+?\))"
        + @"(?<after>\.\*)?(?<end>\$)?\z",
        RegexOptions.None, 1000)]
    private static partial Regex Literals();

    /// <param name="Texts">Null unless the expression is only these alternatives, which need no automaton.</param>
    private sealed record Term(string Expression, string[]? Texts, bool IsAtStart, bool IsAtEnd)
    {
        public static Term Of(string expression)
        {
            // An empty last alternative is not captured.
            if (Literals().Match(expression) is not { Success: true, Groups: var parts } || expression.Contains("|)")
                || expression.Contains(Any))
            {
                return new(expression, null, false, false);
            }

            return new(
                expression, [.. parts["text"].Captures.Select(each => Unescape(each.Value))],
                parts["start"].Success && !parts["before"].Success, parts["end"].Success && !parts["after"].Success);
        }

        public bool IsMatch(string name) => Texts?.Any(text => IsMatch(name, text)) ?? Compile()(name);

        private static string Unescape(string text) =>
            EscapeOrDot().Replace(text, found => found.Length == 1 ? $"{Any}" : found.Value[1..]);

        private bool IsMatch(string name, string text)
        {
            int last = name.Length - text.Length;
            for (int start = IsAtEnd ? last : 0; start >= 0 && start <= (IsAtStart ? Math.Min(last, 0) : last); start++)
            {
                int same = 0;
                while (same < text.Length && (text[same] == Any || text[same] == name[start + same]))
                    same++;
                if (same == text.Length)
                    return true;
            }

            return false;
        }

        private Func<string, bool> Compile()
        {
            if (Automata.TryGetValue(Expression, out Func<string, bool>? known))
                return known;
            if (Automata.Count >= MaxCached)
                Automata.Clear();
            try
            {
                Regex automaton = new(Expression, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
                return Automata[Expression] = automaton.IsMatch;
            }
            catch (NotSupportedException)
            {
                return Automata[Expression] = new LookaroundAutomaton(Expression).IsMatch;
            }
        }
    }
}
