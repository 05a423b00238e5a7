using System.Text;
using System.Text.RegularExpressions;
using Broker.Chaos.Reports;

namespace Broker.Chaos.Programs.Traces;

/// <summary>Finds the lines of the program's logs that mention a record.</summary>
internal static partial class LogSearch
{
    public const int MaxLines = 8;
    public const int MaxQuotedChars = 300;

    private const int MaxLineChars = 16 << 10;
    private const long MaxScannedChars = 64 << 20;

    private static readonly char[] Digits = [.. "0123456789"];

    /// <summary>Adds the first and the last lines that mention the record.</summary>
    /// <param name="maxChars">How much of all logs together is searched.</param>
    public static RecordTrace? Quote(RecordTrace? trace, IReadOnlyList<string> logs, long maxChars = MaxScannedChars)
    {
        if (trace is null or { Id: "" })
            return trace;
        List<LogLine> lines = [];
        (int count, bool isPartial) = (0, false);
        foreach (string log in logs.Where(File.Exists))
        {
            isPartial |= new FileInfo(log).Length > maxChars / logs.Count;
            foreach ((int index, string raw) in ReadLines(log, maxChars / logs.Count).Index())
            {
                if (!raw.Contains(trace.Id, StringComparison.Ordinal) || FindExcerpt(raw, trace.Id) is not { } text)
                    continue;
                if (count++ >= MaxLines)
                    lines.RemoveAt(MaxLines / 2);
                lines.Add(new(Path.GetFileName(log), index + 1, text));
            }
        }

        return trace with { Log = new(lines, count, isPartial) };
    }

    private static string? FindExcerpt(string raw, string id)
    {
        string line = Colors().Replace(raw, "");
        string searched = id.All(char.IsAsciiDigit)
            ? OtherNumbers().Replace(line, match => new string(' ', match.Length))
            : line;
        for (int at = -1; (at = searched.IndexOf(id, at + 1, StringComparison.Ordinal)) >= 0;)
        {
            if (IsInWord(at - 1) || IsInWord(at + id.Length))
                continue;
            int start = Math.Clamp(at - (MaxQuotedChars / 2), 0, Math.Max(0, line.Length - MaxQuotedChars));
            int end = Math.Min(line.Length, start + MaxQuotedChars);
            return (start > 0 ? "…" : "") + Text.Printable(line[start..end].Trim()) + (end < line.Length ? "…" : "");
        }

        return null;

        bool IsInWord(int index) => index >= 0 && index < line.Length && char.IsAsciiLetterOrDigit(line[index]);
    }

    /// <summary>Shortens long lines, but not within a number, which could turn 170 into 17.</summary>
    private static IEnumerable<string> ReadLines(string file, long maxChars)
    {
        using StreamReader reader = new(new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        StringBuilder line = new();
        for (int next = 0; next >= 0 && maxChars-- >= 0;)
        {
            next = reader.Read();
            if (next is not (-1 or '\n'))
            {
                if (line.Length < MaxLineChars)
                    line.Append((char)next);
                continue;
            }

            yield return line.Length < MaxLineChars ? line.ToString() : line.ToString().TrimEnd(Digits);
            line.Clear();
        }
    }

    [GeneratedRegex(@"\e\[[0-9;]{0,40}m")]
    private static partial Regex Colors();

    /// <summary>Times, dates, addresses, fractions, UUIDs, quantities, and numbers with another label.</summary>
    [GeneratedRegex(
        """
        \d\d?:\d\d:\d\d([.,]\d+)?(\s?[+-]\d\d:?\d\d)? | \d{4}[-/]\d\d?[-/]\d\d? | \d\d?/\w{1,3}/\d{2,4}
        | \b(\d\d?\s)?(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)\s+\d+
        | \d+(\.\d+)+(:\d+)? | [0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}
        | \d+\s?(%|(ms|s|seconds|bytes|records|messages|rows)\b) | \w\[\d+\] | \.(cs|py|go|java|js):\d+
        | \b(offset|partition|line|pid|port|thread|attempt|generation|epoch|status|localhost)["']?[\s:=\#-]{1,3}\d+
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.IgnoreCase | RegexOptions.NonBacktracking)]
    private static partial Regex OtherNumbers();
}
