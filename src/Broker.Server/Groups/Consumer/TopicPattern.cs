using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;

namespace Broker.Server.Groups.Consumer;

/// <summary>
/// The regular expression of a subscription. As in RE2, matching takes time linear in the length of the name, so
/// constructs that need backtracking (backreferences, lookaround) are rejected.
/// </summary>
internal static class TopicPattern
{
    /// <summary>In UTF-16 units. Clients join lists of topics or patterns into one.</summary>
    public const int MaxLength = 10_000;

    /// <summary>A pattern up to this length must also fit .NET's automaton.</summary>
    private const int ShortLength = 1000;

    /// <summary>Of states times names. Above it, .NET's automaton is faster, because it caches transitions.</summary>
    private const long MaxUncachedWork = 1_000_000;

    private const RegexOptions Options = RegexOptions.NonBacktracking | RegexOptions.CultureInvariant;

    /// <summary>Returns false if the text is empty, not valid RE2, or too large for .NET's automaton.</summary>
    public static bool TryParse(string text, [NotNullWhen(true)] out Regex? pattern)
    {
        pattern = null;
        if (text.Length is 0 or > MaxLength)
            return false;

        try
        {
            // Parsed alone first, because an unbalanced ')' would close the wrapping group.
            pattern = new Regex($@"\A(?:{Validated(text)})\z", Options);
            return true;
        }
        catch (Exception refused) when (refused is ArgumentException or NotSupportedException)
        {
            return false;
        }
    }

    /// <summary>Whether a consumer can subscribe with it. .NET refuses long texts, at about 2,000 states.</summary>
    public static bool IsValid(string text) =>
        TryParse(text, out _) || (text.Length is > ShortLength and <= MaxLength && Build(text, Validated) != null);

    /// <summary>Returns a test for topic names, which one thread at a time may use.</summary>
    /// <param name="text">It has passed <see cref="IsValid"/>.</param>
    /// <param name="names">How many names will be tested.</param>
    public static Func<string, bool> MatcherOf(string text, int names = 1)
    {
        PatternAutomaton? automaton = Build(text, Translated);
        bool isCheap = automaton is not null && (long)automaton.StateCount * names <= MaxUncachedWork;
        return !isCheap && TryParse(text, out Regex? pattern) ? pattern.IsMatch
            : automaton is not null ? automaton.IsMatch
            : _ => false;
    }

    private static PatternAutomaton? Build(string text, Func<string, string> translate)
    {
        try
        {
            return new PatternAutomaton(PatternParser.Parse(translate(text)));
        }
        catch (Exception refused) when (refused is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    private static string Translated(string text) => new Re2Syntax(text).Translate();

    /// <summary>The translation leaves misplaced quantifiers and parentheses to .NET's parser.</summary>
    private static string Validated(string text) =>
        new Regex(Translated(text), RegexOptions.CultureInvariant).ToString();
}
