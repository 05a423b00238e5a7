using System.Text.RegularExpressions;

namespace Broker.Workflows.Setup.RabbitMq;

/// <summary>A name or prefix that a regular expression matches.</summary>
internal sealed partial record NamePattern(string Text, bool IsPrefix)
{
    private const int MaxLength = 4096;
    private const int MaxExpansions = 1000;

    /// <returns>Patterns within the expression, with .+ read as .*, and whether they cover all of it.</returns>
    public static (NamePattern[] Patterns, bool IsExact) Of(string expression)
    {
        if (expression.Length > MaxLength || !SimpleSyntax().IsMatch(expression) || Expand(expression) is not { } all)
            return ([], false);
        (List<NamePattern> patterns, bool isExact) = ([], true);
        foreach (Match match in all.Select(each => Alternative().Match(each)))
        {
            // Taking a bare dot literally, or adding the anchor, matches less.
            (string text, bool isPrefix) = (match.Groups["text"].Value, match.Groups["end"].Value != "$");
            isExact &= match.Success && (match.Value is ['^', ..] || (text == "" && isPrefix))
                && !text.Replace(@"\.", "").Contains('.');
            if (match.Success && (isPrefix || text != ""))
                patterns.Add(new(text.Replace(@"\", ""), isPrefix));
        }

        return ([.. patterns.Distinct()], isExact);
    }

    /// <summary>Every name that the expression matches starts with one of these.</summary>
    public static IEnumerable<string> StartsOf(string expression) =>
        expression.Length > MaxLength || !Expandable().IsMatch(expression) || Expand(expression) is not { } all
            ? [""]
            : all.Select(each => LiteralStart().Match(each).Groups[1].Value.Replace(@"\", "")).Distinct();

    public bool Covers(string name) => IsPrefix ? name.StartsWith(Text, StringComparison.Ordinal) : name == Text;

    /// <summary>The alternatives without groups; null if there are too many.</summary>
    private static List<string>? Expand(string expression)
    {
        (Queue<string> open, List<string> done) = (new([expression]), []);
        while (open.Count + done.Count <= MaxExpansions && open.TryDequeue(out string? text))
        {
            Match group = InnermostGroup().Match(text);
            if (!group.Success)
                done.AddRange(text.Split('|'));
            foreach (string choice in group.Success ? group.Groups[1].Value.Split('|') : [])
                open.Enqueue(text.Remove(group.Index, group.Length).Insert(group.Index, choice));
        }

        return open.Count == 0 ? done : null;
    }

    /// <summary>Literals, anchors, groups and alternatives, with no repetition but that of a dot.</summary>
    [GeneratedRegex(@"^(?>\\[-._:/@ ]|\.[*+]|\(\?:|[^\\*+?\[\]{}])*\z")]
    private static partial Regex SimpleSyntax();

    /// <summary>No group is repeated or special, and no escape or class hides a bar or a parenthesis.</summary>
    [GeneratedRegex(@"^(?>\\[^()|]|\[[^()|\]\\]+\]|\(\?:|\((?!\?)|\)(?![*+?{])|[^\\\[()])*\z")]
    private static partial Regex Expandable();

    [GeneratedRegex(@"^\^((?:(?:\\[-._:/@ ]|[\w:/@ -])(?![*?{]))*)")]
    private static partial Regex LiteralStart();

    [GeneratedRegex(@"\((?:\?:)?([^()]*)\)")]
    private static partial Regex InnermostGroup();

    [GeneratedRegex(@"^\^?(?<text>(?:\\.|[^\\*+?^$()])*?)(?<end>(?:\.[*+])?\$?)\z")]
    private static partial Regex Alternative();
}
