using System.Text.RegularExpressions;

namespace Broker.Tidy.Tests;

/// <summary>A Markdown file, by its path from the root.</summary>
internal sealed class Page(string path)
{
    public string Text { get; } = Repository.Read(path);

    /// <summary>Its links within the repository.</summary>
    public IEnumerable<PageLink> Links =>
        from link in Regex.Matches(Regex.Replace(Prose, "`[^`\n]*`", ""), @"\]\((?!\w+:)([^)\s#]*)#?([^)\s]*)\)")
        let file = link.Groups[1].Value
        select new PageLink(
            file == "" ? path : Repository.Relative(Path.Combine(Repository.Root, path, "..", file)),
            link.Groups[2].Value);

    /// <summary>The anchors that GitHub and docfx give its headings.</summary>
    public IEnumerable<string> Anchors => Regex.Matches(Prose, "(?m)^#+ (.*)")
        .GroupBy(heading => Regex.Replace(heading.Groups[1].Value.ToLowerInvariant(), @"\]\(.*?\)|[^\w -]", ""))
        .SelectMany(same => same.Select((_, index) => same.Key.Replace(' ', '-') + (index == 0 ? "" : $"-{index}")));

    private string Prose => Regex.Replace(Text, "(?s)```.*?```", "");
}

/// <param name="File">A file or folder, as a path from the root.</param>
/// <param name="Anchor">Empty for the whole file.</param>
internal sealed record PageLink(string File, string Anchor)
{
    public Page? Page => FileExists && File.EndsWith(".md", StringComparison.Ordinal) ? new(File) : null;

    public bool Exists => FileExists && (Anchor == "" || Page?.Anchors.Contains(Anchor) != false);

    private bool FileExists => Path.Exists(Path.Combine(Repository.Root, File));

    public override string ToString() => $"{File}#{Anchor}".TrimEnd('#');
}
