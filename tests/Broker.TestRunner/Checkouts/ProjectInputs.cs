using System.Text.RegularExpressions;

namespace Broker.TestRunner.Checkouts;

/// <summary>Finds what a project is built from, by the relative paths in its project file.</summary>
internal static partial class ProjectInputs
{
    /// <summary>Prefixes of paths: its folder, its linked files, and those of the projects it references.</summary>
    public static HashSet<string> Of(Checkout checkout, string project)
    {
        HashSet<string> prefixes = [];
        HashSet<string> visited = [];
        Visit(project);
        return prefixes;

        void Visit(string file)
        {
            if (!visited.Add(file) || !File.Exists(checkout.PathOf(file)))
                return;
            string folder = Path.GetDirectoryName(file)!;
            prefixes.UnionWith([$"{folder}/", $"{Path.GetDirectoryName(folder)}/Directory.Build."]);
            foreach (Match link in RelativePath().Matches(File.ReadAllText(checkout.PathOf(file))))
            {
                string path = Path.GetRelativePath(
                    checkout.Root, Path.GetFullPath(link.Value, checkout.PathOf(folder)));
                if (path.EndsWith(".csproj", StringComparison.Ordinal))
                    Visit(path);
                else
                    prefixes.Add(path == "." ? "" : path);
            }
        }
    }

    /// <summary>Ends before a wildcard, so that it covers everything that the pattern can match.</summary>
    [GeneratedRegex("""\.\./[^";<*$\s]*""")]
    private static partial Regex RelativePath();
}
