using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;

namespace Broker.Server.Groups.Consumer;

/// <summary>
/// The regular expression of a subscription. As in RE2, matching takes time linear in the length of the name, so
/// constructs that need backtracking (backreferences, lookaround) are rejected.
/// </summary>
internal static class TopicPattern
{
    /// <summary>In UTF-16 units.</summary>
    public const int MaxLength = 1000;

    /// <summary>Of states times names. Above it, .NET's automaton is faster, because it caches transitions.</summary>
    private const long MaxUncachedWork = 1_000_000;

    private const RegexOptions Options = RegexOptions.NonBacktracking | RegexOptions.CultureInvariant;

    /// <summary>Returns false if the text is empty, too long or not valid RE2.</summary>
    public static bool TryParse(string text, [NotNullWhen(true)] out Regex? pattern)
    {
        pattern = null;
        if (text.Length is 0 or > MaxLength)
            return false;

        try
        {
            string translated = new Re2Syntax(text).Translate();

            // Parsed alone first, because an unbalanced ')' would close the wrapping group below.
            _ = new Regex(translated, RegexOptions.CultureInvariant);
            pattern = new Regex($@"\A(?:{translated})\z", Options);
            return true;
        }
        catch (Exception refused) when (refused is ArgumentException or NotSupportedException)
        {
            return false;
        }
    }

    /// <summary>Returns a test for topic names, which one thread at a time may use.</summary>
    /// <param name="text">It has passed <see cref="TryParse"/>.</param>
    /// <param name="names">How many names will be tested.</param>
    public static Func<string, bool> MatcherOf(string text, int names = 1)
    {
        try
        {
            var automaton = new PatternAutomaton(PatternParser.Parse(new Re2Syntax(text).Translate()));
            return (long)automaton.StateCount * names <= MaxUncachedWork ? automaton.IsMatch : Compile(text);
        }
        catch (Exception refused) when (refused is ArgumentException or NotSupportedException)
        {
            return Compile(text);
        }
    }

    private static Func<string, bool> Compile(string text) =>
        TryParse(text, out Regex? pattern) ? pattern.IsMatch : _ => false;
}
