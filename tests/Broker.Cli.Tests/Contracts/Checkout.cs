namespace Broker.Cli.Tests.Contracts;

/// <summary>The working tree from which the tests were built.</summary>
internal static class Checkout
{
    public static string Root { get; } = FindRoot();

    public static string Read(string path) => File.ReadAllText(Path.Combine(Root, path));

    /// <summary>The C# files below a folder, as paths from the root.</summary>
    public static IEnumerable<string> Sources(string folder) =>
        from file in Directory.EnumerateFiles(Path.Combine(Root, folder), "*.cs", SearchOption.AllDirectories)
        let path = Path.GetRelativePath(Root, file).Replace('\\', '/')
        where path.Split('/')[2] is not ("bin" or "obj")
        select path;

    private static string FindRoot()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(folder.FullName, "Broker.sln")))
            folder = folder.Parent ?? throw new DirectoryNotFoundException("The tests are not below Broker.sln.");
        return folder.FullName;
    }
}
