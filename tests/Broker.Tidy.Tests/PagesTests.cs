using System.Text.RegularExpressions;
using Xunit;

namespace Broker.Tidy.Tests;

/// <summary>What is written down leads somewhere, and what can be run is written down.</summary>
public sealed partial class PagesTests
{
    private const string Index = "docs/README.md";
    private const string Design = "docs/design/README.md";

    [Fact]
    public void Links_lead_to_files_and_headings() => Report.None(
        from page in Pages()
        from link in new Page(page).Links
        where !link.Exists
        select $"{page} → {link}",
        "a broken link");

    [Fact]
    public void Every_page_is_in_the_index() => Report.None(
        from page in Repository.FilesBelow("docs", "*.md")
        where page != Index
        let index = page.StartsWith("docs/design/", StringComparison.Ordinal) && page != Design
            ? Design
            : Index
        where !new Page(index).Links.Any(link => link.File == page)
        select $"{page} is not linked from {index}",
        "a page that readers cannot find");

    [Fact]
    public void Pages_are_grouped_by_reader() => Report.None(
        from page in Repository.FilesBelow("docs", "*.md")
        where page != Index && page.Count(letter => letter == '/') == 1
        select page,
        "a page belongs in start, develop, operate, migrate, reference, internals or design");

    [Fact]
    public void Only_the_changelog_names_commits() => Report.None(
        from page in Pages().Concat(
            ((string[])["tests", "scripts", "cluster-configs"]).SelectMany(each => Repository.FilesBelow(each, "*.md")))
        where page != "CHANGELOG.md"
        from Match hash in CommitHash().Matches(Repository.Read(page))
        select $"{page}: {hash}",
        "name a release by its version, as in the changelog's table of releases, and not by a commit");

    [Theory]
    [InlineData("release d5cf74f.", true)]
    [InlineData("`0.1.0+82d827a342ee2769a2b449ec8d105dd7cb8e3c11`", true)]
    [InlineData("1073741824 bytes, defaced, 0x18000abc, #16086140622e74657374", false)]
    [InlineData("123e4567-e89b-12d3-a456-42661417400a", false)]
    public void Commit_hashes_differ_from_numbers_words_and_ids(string text, bool isHash) =>
        Assert.Equal(isHash, CommitHash().IsMatch(text));

    [Fact]
    public void Every_script_is_named_on_a_page()
    {
        string pages = string.Concat(Pages().Select(Repository.Read));
        Report.None(
            Scripts().Where(script => !pages.Contains(script, StringComparison.Ordinal)),
            "a script that neither README nor docs/ names");
    }

    [Fact]
    [System.Runtime.Versioning.UnsupportedOSPlatform("windows")]
    public void Scripts_can_be_run() => Report.None(
        from script in Scripts()
        where !File.GetUnixFileMode(Path.Combine(Repository.Root, script)).HasFlag(UnixFileMode.UserExecute)
            || !Repository.Read(script).StartsWith("#!", StringComparison.Ordinal)
        select script,
        "a script begins with #! and is executable");

    private static IEnumerable<string> Pages() =>
        ((string[])["docs", "src", "jepsen-style-tests"])
            .SelectMany(folder => Repository.FilesBelow(folder, "*.md"))
            .Concat(Directory.EnumerateFiles(Repository.Root, "*.md").Select(Repository.Relative));

    private static IEnumerable<string> Scripts() =>
        Repository.FilesBelow("scripts", "*").Where(path => path.Count(letter => letter == '/') == 1);

    // Requires a digit and a letter, which numbers and words lack. '#' starts a hex value, and '-' joins a UUID.
    [GeneratedRegex(@"(?<![\w#-])(?=[a-f]*[0-9])(?=[0-9]*[a-f])[0-9a-f]{7,40}(?![\w-])")]
    private static partial Regex CommitHash();
}
