using System.Text.RegularExpressions;
using Xunit;

namespace Broker.Tidy.Tests;

/// <summary>A reader finds the page, heading or term that a message or an alert names.</summary>
public sealed class NamedPagesTests
{
    private const string Address = @"(?<file>docs/[\w/-]+\.md)(#(?<anchor>[\w-]+))?";

    [Fact]
    public void Pages_that_the_source_names_exist() => Report.None(
        from file in Repository.Sources.Where(file => file.IsInSource).Select(file => file.Path)
            .Concat(Repository.FilesBelow("cluster-configs", "*"))
        let text = Repository.Read(file)
        where text.Contains("docs/", StringComparison.Ordinal)
        from mention in Regex.Matches(text, $@"(See (?<term>\w+)( and (?<term>\w+))? in )?{Address}")
        where !IsReachable(mention)
        select $"{file}: {mention}",
        "no such page, heading or term");

    // The file is not on a broker's host. RunbookCommandTests checks the entries themselves.
    [Fact]
    public void Messages_name_the_runbook_command() => Report.None(
        Repository.Sources.Where(file => file.IsInSource).Select(file => file.Path)
            .Where(path => Regex.IsMatch(Repository.Read(path), @""".*docs/operate/runbooks\.md")),
        "refer to `broker runbook NAME`");

    [Fact]
    public void The_image_is_built_with_the_embedded_pages()
    {
        Assert.Contains("../../docs/", Repository.Read("src/Broker.HttpApi/Broker.HttpApi.csproj"));
        Assert.Contains("!docs", Repository.Read("cluster-configs/docker/Dockerfile.dockerignore").Split('\n'));
    }

    private static bool IsReachable(Match mention)
    {
        PageLink link = new(mention.Groups["file"].Value, mention.Groups["anchor"].Value);
        return link is { Exists: true, Page: { } page }
            && mention.Groups["term"].Captures.All(term => page.Text.Contains(term.Value, StringComparison.Ordinal));
    }
}
