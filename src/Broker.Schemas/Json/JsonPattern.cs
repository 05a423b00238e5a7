using System.Text;
using System.Text.RegularExpressions;

namespace Broker.Schemas;

/// <summary>
/// An ECMAScript regular expression with bounded time and memory. The engine checks its timeout only when it
/// backtracks, and until then stores a state for each choice in each repetition of a group. So the states that a
/// match can store are estimated from the pattern, and limited before it runs.
/// </summary>
internal sealed class JsonPattern
{
    /// <summary>The limit on the <see cref="Cost"/> of a schema's patterns together: a few seconds.</summary>
    public const long MaxSchemaCost = 2_000_000_000;

    private const long MaxMinimumRepetitions = 10_000;
    private const long MaxStates = 2_000_000;

    /// <summary>A Regex keeps its largest stack, so a match that may need more gets a Regex of its own.</summary>
    private const long MaxRetainedStates = 512;

    private const long MaxCost = MaxSchemaCost / 5;

    /// <summary>To ignore case, the engine visits every character of a class's ranges.</summary>
    private const long CostOfWideClass = 2_000_000;

    private readonly string _translated;
    private readonly PatternAlphabet _alphabet;
    private Regex _regex;
    private long _fixedStates;
    private long _statesPerCharacter;

    /// <exception cref="ArgumentException">The pattern is invalid or exceeds a limit.</exception>
    public JsonPattern(string source)
    {
        Source = source.Length <= SchemaLimits.MaxPatternLength
            ? source
            : throw new ArgumentException($"it is longer than {SchemaLimits.MaxPatternLength} characters");
        (_translated, _alphabet) = Translate(source);
        try
        {
            _regex = Cost <= MaxCost
                ? Compile()
                : throw new ArgumentException("it has too many quantifiers, alternatives or classes that ignore case");
        }
        catch (IndexOutOfRangeException exception)
        {
            throw new ArgumentException("the engine fails on its repeated lookarounds", exception);
        }
    }

    public string Source { get; }

    /// <summary>
    /// An estimate of the work to build the Regex, which has no timeout. The engine compares each repetition with every
    /// choice that can follow it, and searches the pattern for each of those.
    /// </summary>
    public long Cost { get; private set; }

    public long EstimatedBytes =>
        2_000 + (36L * Source.Length) + (4L * _translated.Length) +
        (_statesPerCharacter > 0 ? 24 * MaxRetainedStates : 0);

    /// <exception cref="PayloadException">The match exceeds a limit.</exception>
    public bool IsMatch(ReadOnlySpan<char> text, ref WorkBudget budget)
    {
        long states = _fixedStates + (_statesPerCharacter * text.Length);
        if (states > MaxStates || !budget.TrySpend(2 + (text.Length / 16)))
        {
            throw TooExpensive();
        }

        // Time is wall-clock time, and a pause of the process must not reject a valid record. So a match that times
        // out gets a second attempt, and an attempt is never charged more than its timeout.
        for (int attempt = 0; attempt < 2 && budget.HasPatternTime; attempt++)
        {
            long started = Environment.TickCount64;
            try
            {
                return (states > MaxRetainedStates ? Compile() : _regex).IsMatch(_alphabet.Encode(text));
            }
            catch (RegexMatchTimeoutException)
            {
                // Discards the stack that the match has grown.
                _regex = Compile();
            }
            catch (Exception exception) when (exception is IndexOutOfRangeException or ArgumentOutOfRangeException)
            {
                // The engine has such defects with repeated lookarounds.
                _regex = Compile();
                throw new Fault(
                    $"the pattern '{Excerpt.Of(Source)}' cannot be matched. Remove the quantifiers of its lookarounds.")
                    .ToException();
            }
            finally
            {
                budget.SpendPatternTime(
                    Math.Min(Environment.TickCount64 - started, SchemaLimits.MaxPatternMilliseconds));
            }
        }

        throw TooExpensive();
    }

    /// <summary>The length of the quantifier at the start of the text, or 0 if there is none.</summary>
    private static int Quantifier(ReadOnlySpan<char> text, out long min, out bool repeats)
    {
        (min, repeats) = (text is ['+', ..] ? 1 : 0, text is ['*' or '+', ..]);
        if (text is not ['{', >= '0' and <= '9', ..])
        {
            return text is ['*' or '+' or '?', ..] ? 1 : 0;
        }

        int end = text[1..].IndexOfAnyExcept("0123456789,") + 1;
        if (end == 0 || text[end] != '}')
        {
            return 0;
        }

        int comma = text[..end].IndexOf(',');
        (min, repeats) = (long.TryParse(text[1..(comma < 0 ? end : comma)], out long n) ? n : long.MaxValue, true);
        return end + 1;
    }

    private static bool IsWide(ReadOnlySpan<char> text) => text is ['\\', 'p' or 'P' or 'D' or 'S' or 'W', ..] ||
        (text[0] == '[' && (!Ascii.IsValid(text) || text.Contains('\\')));

    private Regex Compile() => new(
        _translated, RegexOptions.ECMAScript, TimeSpan.FromMilliseconds(SchemaLimits.MaxPatternMilliseconds));

    private PayloadException TooExpensive() => new Fault(
        $"matching the pattern '{Excerpt.Of(Source)}' takes too much time or memory. " +
        "Remove nested repetition from the pattern, or shorten the value.").ToException();

    /// <summary>Rewrites what .NET reads differently, and counts the states of one pass through each group.</summary>
    private (string, PatternAlphabet) Translate(string source)
    {
        var result = new StringBuilder();
        var outer = new Stack<long>();
        long states = 0, group = 0;
        bool backreference = false, ignoresCase = source.Contains("(?i", StringComparison.Ordinal);
        var reader = new CharacterSetReader(source, ignoresCase);
        List<(int At, CharacterSet Set)> sets = [];
        long quantifiers = 0;
        int groupStart = -1;
        for (int at = 0; at < source.Length;)
        {
            var rest = source.AsSpan(at);
            long closed = 0;
            if (Quantifier(rest, out long min, out bool repeats) is > 0 and int length)
            {
                _statesPerCharacter += repeats ? group : 0;
                states += min > MaxMinimumRepetitions ? MaxStates : 1 + (group * Math.Max(0, min - 1));
                result.Append(rest[..length]);
                quantifiers += at == groupStart ? 0 : 1;
                at += length;

                // The engine can run away in a lazy group that matches nothing. A greedy one has the same result.
                while (group > 0 && at < source.Length && source[at] == '?')
                {
                    at++;
                }
            }
            else if (reader.Read(ref at) is { } set)
            {
                Cost += ignoresCase && IsWide(rest[..^(source.Length - at)]) ? CostOfWideClass : 0;
                sets.Add((result.Length, set));
            }
            else if (rest[0] == '\\')
            {
                backreference |= rest is [_, (>= '1' and <= '9') or 'k' or '<' or '\'', ..];
                closed = rest is [_, 'b' or 'B' or 'A' or 'Z' or 'z' or 'G', ..] ? 1 : 0;
                result.Append(rest[..2]);
                at += 2;
            }
            else
            {
                closed = Structure(rest, outer, ref states);
                result.Append(rest[0] == '$' ? @"\z" : rest[..1]);
                at++;
                groupStart = rest[0] == '(' ? at : groupStart;

                // The engine reads an empty alternative as a quantifier.
                quantifiers += rest is ['|', ')' or '|', ..] or ['(' or ':', '|', ..] ? 1 : 0;
            }

            group = backreference ? Math.Max(closed, 1) : closed;
            if (states > MaxMinimumRepetitions + SchemaLimits.MaxPatternLength)
            {
                throw new ArgumentException($"it demands more than {MaxMinimumRepetitions:N0} repetitions");
            }
        }

        _fixedStates = states;
        Cost += quantifiers * (quantifiers + source.AsSpan().Count('|')) * (source.Length + 300);

        // A backreference must tell all characters apart.
        var alphabet = new PatternAlphabet(
            sets.ConvertAll(each => each.Set),
            byCodeUnit: backreference || reader.HasSurrogate,
            hasWordBoundary: source.Contains(@"\b", StringComparison.OrdinalIgnoreCase));
        foreach (var (at, set) in Enumerable.Reverse(sets))
        {
            result.Insert(at, alphabet.Print(set));
        }

        return (result.ToString(), alphabet);
    }

    /// <summary>Follows groups and alternatives. Returns the states of the group or anchor that ends here.</summary>
    private static long Structure(ReadOnlySpan<char> rest, Stack<long> outer, ref long states)
    {
        switch (rest)
        {
            case ['(', '?', not (':' or '=' or '!' or '<'), ..] and not ['(', '?', 'i', ')' or ':', ..]:
                throw new ArgumentException("it has a kind of group that ECMAScript lacks");
            case ['(', ..]:
                outer.Push(states);
                states = 1;
                return 0;
            case [')', ..] when outer.Count > 0:
                long group = states;
                states += outer.Pop();
                return group;
            case ['|', ..]:
                states++;
                return 0;
            default:
                return rest[0] is '^' or '$' ? 1 : 0;
        }
    }
}
