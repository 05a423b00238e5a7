using System.Text.RegularExpressions;

namespace Broker.Interop.Tests.Manual;

/// <summary>A fenced block of the README or the manual. The Cli suite compiles this file too.</summary>
/// <param name="Page">Relative to the checkout, such as <c>docs/operate/backup.md</c>.</param>
/// <param name="Heading">The text of the nearest heading above the block.</param>
/// <param name="Language">The fence's label. Every shell block has <c>sh</c>, whichever shell label it carries.</param>
/// <param name="Number">From 1, among the blocks of that language under the heading.</param>
/// <param name="Text">Without the fence's indentation. The output in a <c>console</c> block becomes comments.</param>
internal sealed record CodeBlock(string Page, string Heading, string Language, int Number, string Text)
{
    public const string Shell = "sh";

    private static readonly string Root = FindRoot();

    /// <summary>Such as <c>docs/operate/second-site.md#Run a drill#2</c>. The first block has no number.</summary>
    public string Id => Number == 1 ? $"{Page}#{Heading}" : $"{Page}#{Heading}#{Number}";

    /// <summary>The blocks of README.md and of every page below docs.</summary>
    public static IEnumerable<CodeBlock> All() =>
        Directory.EnumerateFiles(Path.Combine(Root, "docs"), "*.md", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(Root, file).Replace('\\', '/'))
            .Where(page => !page.Contains("/bin/") && !page.Contains("/obj/"))
            .Order(StringComparer.Ordinal).Prepend("README.md").SelectMany(Of);

    /// <summary>The texts of the blocks under a heading, up to the next heading of any level.</summary>
    public static string[] Under(string page, string heading, string language = Shell)
    {
        string[] texts =
            [.. from block in Of(page) where block.Heading == heading && block.Language == language select block.Text];
        return texts.Length > 0 ? texts : throw new ArgumentException($"{page} has no {language} under '{heading}'.");
    }

    public static List<CodeBlock> Of(string page) => Parse(page, File.ReadAllText(Path.Combine(Root, page)));

    public static List<CodeBlock> Parse(string page, string markdown)
    {
        const string HeadingOrBlock = @"(?m)^#+ (?<heading>.*)$"
            + @"|^(?<indent> *)(?<fence>```+|~~~+) *(?<label>\S*).*\n(?<text>(.*\n)*?) *\k<fence> *$";
        List<CodeBlock> blocks = [];
        string heading = "";
        foreach (Match match in Regex.Matches(markdown.ReplaceLineEndings("\n"), HeadingOrBlock))
        {
            if (match.Groups["heading"].Success)
            {
                heading = match.Groups["heading"].Value.Trim();
                continue;
            }

            string label = match.Groups["label"].Value;
            string text = Regex.Replace(match.Groups["text"].Value, $"(?m)^{match.Groups["indent"].Value}", "");
            if (label == "console")
                text = Regex.Replace(text, @"(?m)(?<!\\\n)^(\$ |(?=.))", start => start.Length > 0 ? "" : "# ");
            string language = label is "bash" or "shell" or "console" ? Shell : label;
            int number = blocks.Count(block => block.Heading == heading && block.Language == language) + 1;
            blocks.Add(new(page, heading, language, number, text));
        }

        return blocks;
    }

    private static string FindRoot()
    {
        var root = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(root.FullName, "Broker.sln")))
            root = root.Parent!;
        return root.FullName;
    }
}
