using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Broker.Server.Configuration;

/// <summary>Parses the syntax of <c>java.util.Properties</c>. Values are trimmed, as Kafka trims them.</summary>
internal static partial class PropertiesFile
{
    public static IReadOnlyList<SettingText> Parse(
        string fileName, string content, List<string> errors, List<string> warnings)
    {
        var settings = new List<SettingText>();
        foreach ((int number, string line) in LogicalLines(content))
        {
            string origin = $"{fileName} line {number}";
            Match entry = KeyAndSeparator().Match(line);
            if (Unescape(entry.Groups[1].Value) is not { } key || Unescape(line[entry.Length..]) is not { } value)
            {
                errors.Add($@"{origin}: \u must be followed by four hexadecimal digits. Write a backslash as \\.");
                continue;
            }

            var setting = new SettingText(key, value.Trim(), origin) { MayBeUnknown = true };
            if (settings.Exists(earlier => earlier.Key == key && earlier.Value != setting.Value))
                warnings.Add($"{key} is set more than once; {origin} overrides the earlier value.");
            if (setting.Value is ['"' or '\'', .., '"' or '\''] || value.Contains(" #", StringComparison.Ordinal))
                warnings.Add($"{key}: the quotes or trailing comment in {origin} are part of the value.");
            settings.RemoveAll(earlier => earlier.Key == key);
            settings.Add(setting);
        }

        return settings;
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

            while ((line.Length - line.TrimEnd('\\').Length) % 2 == 1)
                line = line[..^1] + (++index < lines.Length ? lines[index].TrimStart() : "");
            if (line.Length > 0)
                yield return (number, line);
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
