using System.Reflection;
using System.Text.RegularExpressions;

namespace Broker.HttpApi.Runbooks;

/// <summary>The Markdown below one heading of a page of the manual that is embedded in this assembly.</summary>
internal sealed partial record ManualSection(string Page, string Title, string Markdown)
{
    public const string RunbookPage = "runbooks";

    private const string Prefix = "manual/";

    public static IReadOnlyList<ManualSection> All => field ??= [.. Read()];

    /// <summary>The heading's anchor. On other pages than the runbooks, it follows the page and a <c>#</c>.</summary>
    public string Name => NameOf(Page, Punctuation.Replace(Title.ToLowerInvariant(), "").Replace(' ', '-'));

    [GeneratedRegex(@"[^\w -]")]
    private static partial Regex Punctuation { get; }

    // A code block may have comments that look like headings.
    [GeneratedRegex(@"^(?<level>#+) (?<title>.+)\n|^ *```(?s:.*?)```", RegexOptions.Multiline)]
    private static partial Regex HeadingOrCode { get; }

    /// <summary>The section that a link on this page leads to; null if it is not embedded.</summary>
    public ManualSection? Follow(string address) => address.Split('#') is [var file, var anchor]
        ? Find(NameOf(file == "" ? Page : Path.GetFileNameWithoutExtension(file), anchor))
        : null;

    public static ManualSection? Find(string name) => All.FirstOrDefault(section => section.Name == name);

    private static string NameOf(string page, string anchor) => page == RunbookPage ? anchor : $"{page}#{anchor}";

    private static IEnumerable<ManualSection> Read()
    {
        Assembly assembly = typeof(ManualSection).Assembly;
        foreach (string name in assembly.GetManifestResourceNames())
        {
            if (!name.StartsWith(Prefix, StringComparison.Ordinal))
                continue;

            using var reader = new StreamReader(assembly.GetManifestResourceStream(name)!);
            string text = reader.ReadToEnd().ReplaceLineEndings("\n");
            Match[] headings = [.. HeadingOrCode.Matches(text).Where(match => match.Groups["level"].Success)];
            foreach ((int index, Match heading) in headings.Index())
            {
                // A section includes its subsections, but a page's title has only the introduction.
                int level = heading.Groups["level"].Length;
                Match? next = headings.Skip(index + 1)
                    .FirstOrDefault(each => level == 1 || each.Groups["level"].Length <= level);
                string body = text[(heading.Index + heading.Length)..(next?.Index ?? text.Length)];
                yield return new(name[Prefix.Length..], heading.Groups["title"].Value, body.Trim());
            }
        }
    }
}
