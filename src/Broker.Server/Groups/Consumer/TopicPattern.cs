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

            // Compiled alone first, because an unbalanced ')' would close the wrapping group below.
            _ = new Regex(translated, Options);
            pattern = new Regex($@"\A(?:{translated})\z", Options);
            return true;
        }
        catch (Exception refused) when (refused is ArgumentException or NotSupportedException)
        {
            return false;
        }
    }
}
