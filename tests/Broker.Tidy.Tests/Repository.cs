namespace Broker.Tidy.Tests;

/// <summary>The working tree that is checked: its root, its projects and its C# files, read once.</summary>
internal static class Repository
{
    private static readonly string[] Folders = ["src", "tests", "jepsen-style-tests"];

    private static readonly Lazy<IReadOnlyList<ProjectFile>> LoadedProjects = new(LoadProjects);
    private static readonly Lazy<IReadOnlyList<SourceFile>> LoadedSources = new(LoadSources);

    public static string Root { get; } = FindRoot();

    public static IReadOnlyList<ProjectFile> Projects => LoadedProjects.Value;

    public static IReadOnlyList<SourceFile> Sources => LoadedSources.Value;

    /// <summary>The C# files outside the product and its tests.</summary>
    public static IEnumerable<SourceFile> ToolsAndSamples =>
        FilesBelow("scripts", "*.cs").Concat(FilesBelow("docs", "*.cs")).Select(SourceFile.Load);

    /// <summary>Files below a folder, as paths from the root, without what builds leave behind.</summary>
    public static IEnumerable<string> FilesBelow(string folder, string pattern)
    {
        string start = Path.Combine(Root, folder);
        if (!Directory.Exists(start))
        {
            return [];
        }

        return FoldersFrom(start).SelectMany(each => Directory.EnumerateFiles(each, pattern))
            .Select(Relative)
            .Order(StringComparer.Ordinal);
    }

    /// <summary>
    /// Whether a file belongs to a room. What breaks clusters is one too: a program of its own, with tests of its own.
    /// </summary>
    public static bool IsInSource(string path) =>
        path.StartsWith("src/", StringComparison.Ordinal) ||
        path.StartsWith("jepsen-style-tests/Broker.Chaos.Harness/", StringComparison.Ordinal);

    public static string Relative(string path) => Path.GetRelativePath(Root, path).Replace('\\', '/');

    public static string Read(string path) => File.ReadAllText(Path.Combine(Root, path));

    private static IEnumerable<string> FoldersFrom(string start) => Directory.EnumerateDirectories(start)
        .Where(each => Path.GetFileName(each) is not ("bin" or "obj" or "node_modules" or "TestResults" or ".build"))
        .SelectMany(FoldersFrom)
        .Prepend(start);

    // The templates' content is a user's solution, and not part of this one.
    private static IEnumerable<string> BuiltFiles(string pattern) => Folders
        .SelectMany(folder => FilesBelow(folder, pattern))
        .Where(path => !path.StartsWith("src/Broker.Templates/content/", StringComparison.Ordinal));

    private static IReadOnlyList<ProjectFile> LoadProjects() =>
        [.. BuiltFiles("*.csproj").Select(ProjectFile.Load)];

    private static IReadOnlyList<SourceFile> LoadSources() =>
        [.. BuiltFiles("*.cs").AsParallel().AsOrdered().Select(SourceFile.Load)];

    private static string FindRoot()
    {
        for (DirectoryInfo? at = new(AppContext.BaseDirectory); at is not null; at = at.Parent)
        {
            if (File.Exists(Path.Combine(at.FullName, "Broker.sln")))
            {
                return at.FullName;
            }
        }

        throw new DirectoryNotFoundException($"no Broker.sln above {AppContext.BaseDirectory}");
    }
}
