using System.Text.RegularExpressions;

namespace Broker.HttpApi.Runbooks;

/// <summary>What the manual says to do about a health condition.</summary>
/// <param name="Text">Plain text with one line per paragraph, list item or table row. Backticks enclose code.</param>
/// <param name="Related">The entries to which the text refers.</param>
internal sealed partial record Runbook(string Title, string Text, IReadOnlyList<RunbookLink> Related)
{
    /// <summary>
    /// The section of each condition. The runbooks' introduction lists those on other pages, and any other condition
    /// belongs to the first section that names it.
    /// </summary>
    public static IReadOnlyDictionary<string, ManualSection> Conditions => field ??= FindConditions();

    // Metrics and an isolation level have names of the same form.
    [GeneratedRegex("`(?!read_committed)(?<name>[a-z]+(_[a-z]+)+)(?<!_bytes|_seconds)`")]
    private static partial Regex Condition { get; }

    [GeneratedRegex(@"^- (`(?<name>\w+)`(, )?)+.*\]\((?<address>.+)\)$", RegexOptions.Multiline)]
    private static partial Regex Referral { get; }

    [GeneratedRegex(@"\[(?<text>[^\]]+)\]\((?<address>[^)]+)\)")]
    private static partial Regex Link { get; }

    [GeneratedRegex(@"^ *([-|#]|\d+\. |$)")]
    private static partial Regex BlockStart { get; }

    /// <param name="name">A condition, or the <see cref="ManualSection.Name"/> of a section.</param>
    public static Runbook? Find(string name)
    {
        if ((Conditions.GetValueOrDefault(name) ?? ManualSection.Find(name)) is not { } section)
            return null;

        string text = string.Join('\n', LinesOf(section.Markdown, Conditions.ContainsKey(name) ? name : null));
        IEnumerable<RunbookLink> related =
            from link in Link.Matches(text)
            let target = section.Follow(link.Groups["address"].Value)
            where target is not null && target != section
            select new RunbookLink(target.Name, target.Title);
        return new(section.Title, Link.Replace(text, "${text}"), [.. related.Distinct()]);
    }

    private static SortedDictionary<string, ManualSection> FindConditions()
    {
        ManualSection[] page = [.. ManualSection.All.Where(section => section.Page == ManualSection.RunbookPage)];
        SortedDictionary<string, ManualSection> found = new(StringComparer.Ordinal);
        foreach (Match referral in Referral.Matches(page[0].Markdown))
        {
            foreach (Capture name in referral.Groups["name"].Captures)
            {
                if (page[0].Follow(referral.Groups["address"].Value) is { } section)
                    found[name.Value] = section;
            }
        }

        foreach (ManualSection section in page.Skip(1))
        {
            foreach (Match mention in Condition.Matches(section.Markdown))
                found.TryAdd(mention.Groups["name"].Value, section);
        }

        return found;
    }

    /// <param name="condition">Selects its rows of a table of conditions; null keeps all.</param>
    private static List<string> LinesOf(string markdown, string? condition)
    {
        List<string> lines = [];
        (bool isCode, bool isFiltered) = (false, false);
        foreach (string raw in markdown.Split('\n'))
        {
            string line = raw.Replace("**", "");
            if (raw.TrimStart().StartsWith("```", StringComparison.Ordinal))
                isCode = !isCode;
            else if (isCode)
                lines.Add($"    {raw}");
            else if (line.StartsWith("|--", StringComparison.Ordinal))
                isFiltered = (lines[^1] = lines[^1][2..]).StartsWith("condition", StringComparison.Ordinal);
            else if (line.StartsWith('|'))
                AddRow(line.Trim('|', ' ').Split(" | "));
            else if (lines is [.., not ""] && !BlockStart.IsMatch(line))
                lines[^1] += $" {line.TrimStart()}";
            else
                lines.Add(line.TrimStart('#').Trim());
            isFiltered &= line.StartsWith('|');
        }

        return lines;

        void AddRow(string[] cells)
        {
            if (!isFiltered || condition is null || cells[0].Contains($"`{condition}`", StringComparison.Ordinal))
                lines.Add($"- {string.Join(": ", cells)}");
        }
    }
}

internal sealed record RunbookLink(string Name, string Title);
