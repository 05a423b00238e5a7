using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Broker.Protocol.Input;

/// <summary>Parses the syntax of <c>java.util.Properties</c>, for brokers and clients.</summary>
internal static partial class PropertiesSyntax
{
    /// <summary>The entries in order, with untrimmed values. An origin names the file and the line.</summary>
    /// <param name="errors">Receives an error for each malformed line, which is skipped.</param>
    public static IEnumerable<(string Key, string Value, string Origin)> Entries(
        string fileName, string content, List<string> errors)
    {
        foreach ((int number, string line) in LogicalLines(content))
        {
            string origin = $"{fileName} line {number}";
            Match entry = KeyAndSeparator().Match(line);
            if (Unescape(entry.Groups[1].Value) is { } key && Unescape(line[entry.Length..]) is { } value)
                yield return (key, value, origin);
            else
                errors.Add($@"{origin}: \u must be followed by four hexadecimal digits. Write a backslash as \\.");
        }
    }

    /// <summary>The last value of each key, trimmed as Kafka trims it.</summary>
    /// <inheritdoc cref="Entries"/>
    public static Dictionary<string, string> Values(string fileName, string content, List<string> errors)
    {
        Dictionary<string, string> values = [];
        foreach ((string key, string value, _) in Entries(fileName, content, errors))
            values[key] = value.Trim();
        return values;
    }

    private static IEnumerable<(int Number, string Text)> LogicalLines(string content)
    {
        string[] lines = content.Split(["\r\n", "\r", "\n"], StringSplitOptions.None);
        for (int index = 0; index < lines.Length; index++)
        {
            int number = index + 1;
            string line = lines[index].TrimStart();
            if (line is ['#' or '!', ..])
                continue;

            StringBuilder joined = new();
            while ((line.Length - line.TrimEnd('\\').Length) % 2 == 1)
            {
                joined.Append(line.AsSpan(..^1));
                line = ++index < lines.Length ? lines[index].TrimStart() : "";
            }

            if (joined.Append(line).Length > 0)
                yield return (number, joined.ToString());
        }
    }

    /// <summary>Null if a Unicode escape is malformed. The text never ends in an unpaired backslash.</summary>
    private static string? Unescape(string text)
    {
        var result = new StringBuilder();
        for (int i = 0; i < text.Length; i++)
        {
            if (text[i] != '\\')
                result.Append(text[i]);
            else if (text[++i] != 'u')
                result.Append(text[i] switch { 't' => '\t', 'n' => '\n', 'r' => '\r', 'f' => '\f', var same => same });
            else if (i + 4 < text.Length && ushort.TryParse(
                text.AsSpan(i + 1, 4), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ushort code))
            {
                result.Append((char)code);
                i += 4;
            }
            else
                return null;
        }

        return result.ToString();
    }

    [GeneratedRegex(@"^((?:\\.|[^\\=:\s])*)\s*[=:]?")]
    private static partial Regex KeyAndSeparator();
}
