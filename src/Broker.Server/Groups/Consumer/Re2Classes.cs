using System.Globalization;
using System.Text;

namespace Broker.Server.Groups.Consumer;

/// <summary>
/// RE2's named character classes, as the members of a .NET bracket expression. Ranges are written here as pairs of a
/// first and a last character, in ascending order.
/// </summary>
internal static class Re2Classes
{
    private const string Word = "09AZ__az";

    private static readonly Dictionary<string, string> PosixRanges = new()
    {
        ["alnum"] = "09AZaz",
        ["alpha"] = "AZaz",
        ["ascii"] = "\0\u007F",
        ["blank"] = "\t\t  ",
        ["cntrl"] = "\0\u001F\u007F\u007F",
        ["digit"] = "09",
        ["graph"] = "!~",
        ["lower"] = "az",
        ["print"] = " ~",
        ["punct"] = "!/:@[`{~",
        ["space"] = "\t\r  ",
        ["upper"] = "AZ",
        ["word"] = Word,
        ["xdigit"] = "09AFaf",
    };

    /// <summary>Null for an unknown name.</summary>
    public static string? Posix(string name, bool negated) =>
        PosixRanges.TryGetValue(name, out string? ranges) ? Members(ranges, negated) : null;

    /// <summary>One of d, s and w; in upper case, its complement.</summary>
    public static string Perl(char letter) => Members(
        letter switch { 'd' or 'D' => "09", 's' or 'S' => "\t\n\f\r  ", _ => Word }, char.IsUpper(letter));

    /// <summary>
    /// A general category or a script. .NET has no scripts, so the block of the same name stands in. That is exact for
    /// topic names, which are ASCII.
    /// </summary>
    public static string Unicode(string name, bool negated) => name switch
    {
        "Any" => negated ? Escape(char.MaxValue) : Range(0, char.MaxValue),
        "Latin" => Members("AZaz\u00C0\u00D6\u00D8\u00F6\u00F8\u02B8\u1E00\u1EFF", negated),
        "Common" => Members("\0@[`{\u00A9", negated),
        "Han" => Unicode("CJKUnifiedIdeographs", negated),
        "Hangul" => Unicode("HangulSyllables", negated),
        _ => $@"\{(negated ? 'P' : 'p')}{{{(name.Length > 2 ? "Is" : "")}{name}}}",
    };

    public static string Range(int low, int high) => $"{Escape(low)}-{Escape(high)}";

    public static string Escape(int character) =>
        string.Create(CultureInfo.InvariantCulture, $@"\u{Math.Min(character, char.MaxValue):X4}");

    private static string Members(string ranges, bool negated)
    {
        // A complement leaves out the Kelvin sign, through which a case-insensitive \W would match k.
        ranges += negated ? "\u212A\u212A" : "";
        var members = new StringBuilder();
        int next = 0;
        for (int i = 0; i < ranges.Length; i += 2)
        {
            (int low, int high) = negated ? (next, ranges[i] - 1) : (ranges[i], ranges[i + 1]);
            if (low <= high)
                members.Append(Range(low, high));
            next = ranges[i + 1] + 1;
        }

        return members.Append(negated ? Range(next, char.MaxValue) : "").ToString();
    }
}
