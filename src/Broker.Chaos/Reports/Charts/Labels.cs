using System.Text;

namespace Broker.Chaos.Reports.Charts;

/// <summary>Fits lane labels into the margin. SVG does not wrap text, and the reader's font is unknown.</summary>
internal static class Labels
{
    private const double MaxWidth = 250;

    /// <summary>An upper bound for the common sans-serif fonts, in bold at 12 px.</summary>
    public static double WidthOf(string text) => text.EnumerateRunes().Sum(rune => rune.Value switch
    {
        > 127 => 18,
        'm' or 'w' or 'M' or 'W' or '%' or '@' => 13.5,
        'f' or 'i' or 'j' or 'l' or 'r' or 't' or '-' or '.' or ' ' => 6.5,
        (>= 'a' and <= 'z') or (>= '0' and <= '9') => 9,
        _ => 11,
    });

    /// <summary>Splits a long label into lines, after a hyphen or space where possible.</summary>
    public static IEnumerable<string> Wrap(string label)
    {
        string line = "";
        foreach (Rune rune in label.EnumerateRunes())
        {
            if (WidthOf($"{line}{rune}") > MaxWidth)
            {
                int end = line.AsSpan().LastIndexOfAny('-', ' ') is > 0 and var at ? at + 1 : line.Length;
                yield return line[..end];
                line = line[end..];
            }

            line += rune;
        }

        yield return line;
    }
}
