using System.Text.RegularExpressions;

namespace Broker.Chaos.Reports;

/// <summary>Writes CSV that is safe to open in a spreadsheet, whatever text a tested program has printed.</summary>
internal static partial class Csv
{
    public static string Row(params IEnumerable<string> cells) => string.Join(',', cells.Select(Cell));

    /// <summary>An apostrophe keeps a spreadsheet from running text as a formula. Quotes alone do not.</summary>
    private static string Cell(string text)
    {
        bool isFormula = FormulaStart().IsMatch(text) && !Number().IsMatch(text);

        // Depending on its locale, a spreadsheet also splits cells at semicolons or tabs.
        return isFormula || text.AsSpan().ContainsAny(",;\t\"\r\n")
            ? $"\"{(isFormula ? "'" : "")}{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\""
            : text;
    }

    /// <summary>Includes the full-width signs, which some East Asian locales accept.</summary>
    [GeneratedRegex(@"\A[\s\p{C}]*[-+=@\uFF0D\uFF0B\uFF1D\uFF20]")]
    private static partial Regex FormulaStart();

    [GeneratedRegex(@"\A[-+]?[0-9]+(\.[0-9]+)?([eE][-+]?[0-9]+)?\z")]
    private static partial Regex Number();
}
