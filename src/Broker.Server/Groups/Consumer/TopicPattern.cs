using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;

namespace Broker.Server.Groups.Consumer;

/// <summary>
/// A regular expression that a member subscribes with. It is matched in time that grows with the name alone, as RE2
/// does it: what would need to go back (references, looking around) is not allowed.
/// </summary>
internal static class TopicPattern
{
    /// <summary>In UTF-16 units.</summary>
    public const int MaxLength = 1000;

    private const RegexOptions Options = RegexOptions.NonBacktracking | RegexOptions.CultureInvariant;

    /// <summary>False: it is none, or there is none.</summary>
    public static bool TryParse(string text, [NotNullWhen(true)] out Regex? pattern)
    {
        pattern = null;
        if (text.Length is 0 or > MaxLength)
            return false;

        try
        {
            string translated = new Re2Syntax(text).Translate();

            // First by itself: what closes a bracket too many would otherwise close ours.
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
