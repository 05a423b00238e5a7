using System.Buffers;
using System.Globalization;
using System.Text;

namespace Broker.Cli.Output;

/// <summary>
/// Escapes the characters that control a terminal, break a line or reorder text. They become <c>\uXXXX</c>, as in the
/// audit log, so a line of JSON keeps its values.
/// </summary>
internal static class PlainText
{
    private static readonly SearchValues<char> Controls = SearchValues.Create(
        string.Concat(Enumerable.Range(0, 0xA0).Select(code => (char)code).Where(char.IsControl))
        + "\u061c\u200e\u200f\u2028\u2029\u202a\u202b\u202c\u202d\u202e\u2066\u2067\u2068\u2069");

    public static string Line(string text) => Escape(text, kept: "");

    /// <summary>Keeps tabs and line feeds.</summary>
    public static string Lines(string text) =>
        Escape(text.Replace("\r\n", "\n", StringComparison.Ordinal), kept: "\t\n");

    private static string Escape(string text, string kept)
    {
        if (!text.AsSpan().ContainsAny(Controls))
            return text;

        var escaped = new StringBuilder();
        foreach (char each in text)
        {
            if (Controls.Contains(each) && !kept.Contains(each, StringComparison.Ordinal))
                escaped.Append(CultureInfo.InvariantCulture, $"\\u{(int)each:x4}");
            else
                escaped.Append(each);
        }

        return escaped.ToString();
    }
}
