using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Broker.Cli.Tests.Contracts;
using Broker.Interop.Tests.Manual;

namespace Broker.Documented.Tests;

/// <summary>
/// The README, guides, samples and templates of a release, after the edits in <c>Frozen/upgrade-steps.txt</c>.
/// </summary>
internal static class FrozenManual
{
    public const string Folder = "tests/Broker.Documented.Tests/Frozen";

    private const string Release = "1.4.0";
    private const string Checksum = "2fa4cabef95edf8c283bb29ffc35de4d497ef524462f8ab4f36afd6c1a8c3029";

    private static readonly Lazy<Dictionary<string, string>> Upgraded = new(Upgrade);

    /// <summary>The text of each file, by its path in the release.</summary>
    public static IReadOnlyDictionary<string, string> Files => Upgraded.Value;

    /// <summary>The pages, except for the generated references.</summary>
    public static IEnumerable<KeyValuePair<string, string>> Guides => Files.Where(file =>
        file.Key.EndsWith(".md", StringComparison.Ordinal)
        && !file.Value.StartsWith("<!-- Generated", StringComparison.Ordinal));

    public static IEnumerable<CodeBlock> Blocks => Guides.SelectMany(page => CodeBlock.Parse(page.Key, page.Value));

    /// <summary>The code in the guides' sentences and tables.</summary>
    public static IEnumerable<(string Page, string Text)> Spans =>
        from page in Guides
        from span in Regex.Matches(Regex.Replace(page.Value, "(?s)```.*?```", ""), "`([^`\n]+)`")
        select (page.Key, span.Groups[1].Value);

    /// <summary>The files as they were released.</summary>
    public static Dictionary<string, string> ReadArchive()
    {
        string path = Path.Combine(Checkout.Root, Folder, $"{Release}.zip");
        if (Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(path))) != Checksum)
            throw new InvalidDataException($"{Release}.zip has changed. Restore it, and use upgrade-steps.txt.");

        using ZipArchive archive = ZipFile.OpenRead(path);
        return archive.Entries.Where(entry => entry.Name.Length > 0).ToDictionary(entry => entry.FullName, entry =>
        {
            using var reader = new StreamReader(entry.Open());
            return reader.ReadToEnd();
        });
    }

    private static Dictionary<string, string> Upgrade()
    {
        Dictionary<string, string> files = ReadArchive();
        string changelog = Checkout.Read("CHANGELOG.md");
        string changes = changelog[..changelog.IndexOf($"\n## {Release}\n", StringComparison.Ordinal)];
        foreach (UpgradeStep step in UpgradeStep.Parse(Checkout.Read($"{Folder}/upgrade-steps.txt")))
            step.Apply(files, changes);
        return files;
    }
}
