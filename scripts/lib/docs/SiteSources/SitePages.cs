using System.Text.RegularExpressions;

namespace SiteSources;

/// <summary>Copies the manual, and everything that it links to, into the folder from which docfx builds.</summary>
/// <param name="address">Where the repository's files are shown. If null, a linked file becomes a page.</param>
internal sealed class SitePages(string root, string output, string? address)
{
    private static readonly Regex CodeOrLink = new(@"(?s)```.*?```|`[^`\n]*`|(?<=\]\()(?!\w+:)(?<target>[^)\s#]+)");

    private readonly HashSet<string> _copied = [];

    /// <summary>The README leads to the manual's index, and that to every page.</summary>
    public void Write() => Copy("README.md");

    private static string Relative(string folder, string path) =>
        Path.GetRelativePath(folder, path).Replace('\\', '/');

    private static bool IsPage(string path) => Path.GetExtension(path) == ".md";

    private static bool IsImage(string path) => Path.GetExtension(path) is ".png" or ".svg";

    /// <summary>Returns the full path of the copy.</summary>
    private string Copy(string path)
    {
        // docfx skips names that start with a dot.
        string name = Regex.Replace($"/{path}".Replace("/.", "/dot-"), @"/README\.md$", "/index.md");
        string copy = output + name + (IsPage(path) || IsImage(path) ? "" : ".md");
        if (!_copied.Add(path))
            return copy;

        string folder = Directory.CreateDirectory(Path.GetDirectoryName(copy)!).FullName;
        if (IsImage(path))
        {
            File.Copy(Path.Combine(root, path), copy);
            return copy;
        }

        File.WriteAllText(copy, IsPage(path) ? PageOf(path, folder) : ListingOf(path));
        return copy;
    }

    private string PageOf(string path, string folder)
    {
        string source = Path.Combine(root, path);
        return CodeOrLink.Replace(File.ReadAllText(source), match =>
        {
            // A broken link stays as it is, and docfx reports it with its line.
            string target = Path.GetFullPath(Path.Combine(source, "..", match.Groups["target"].Value));
            string file = Relative(root, target).TrimEnd('/');
            if (!match.Groups["target"].Success || !Path.Exists(target) || file.Split('/')[0] == "..")
                return match.Value;

            return address is null || IsPage(file) || IsImage(file)
                ? Relative(folder, Copy(file))
                : $"{address}/{file}";
        });
    }

    private string ListingOf(string path)
    {
        string source = Path.Combine(root, path);
        IEnumerable<string> lines = File.Exists(source)
            ? File.ReadLines(source)
            : new DirectoryInfo(source).GetFileSystemInfos().Select(each => each.Name).Except(["bin", "obj"]).Order();
        string language = File.Exists(source) && Path.GetExtension(path) is ['.', .. var type] ? type : "text";
        return $"""
            ---
            _noindex: true
            ---
            # {Path.GetFileName(path)}

            This is `{path}` in the repository.

            ~~~~~~{language}
            {string.Join('\n', lines)}
            ~~~~~~
            """;
    }
}
