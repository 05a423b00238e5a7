using System.Reflection;
using System.Text.RegularExpressions;
using Xunit;

namespace Broker.Interop.Tests.Manual;

/// <summary>Every shell block is named by a <see cref="RunsAttribute"/>, or has a reason in the list.</summary>
public sealed class CoverageTests
{
    private const string List = "tests/Broker.Interop.Tests/Manual/other-blocks.txt";

    private static readonly string[] Lines =
        [.. File.ReadLines(Path.Combine(Tree.Root, List)).Where(line => line is not ("" or ['#', ..]))];

    [Fact]
    public void Every_shell_block_is_run_or_listed_once()
    {
        string[] blocks = [.. from block in CodeBlock.All() where block.Language == CodeBlock.Shell select block.Id];
        string[] run =
        [
            .. typeof(CoverageTests).Assembly.GetTypes().SelectMany(type => type.GetMethods())
                .Where(method => method.IsDefined(typeof(FactAttribute)))
                .SelectMany(method => method.GetCustomAttributes<RunsAttribute>()).SelectMany(each => each.Ids),
        ];
        string[] listed = [.. from line in Lines where line[0] == ' ' select line.Trim()];
        TestContext.Current.TestOutputHelper!.WriteLine($"{blocks.Length} blocks, of which {listed.Length} are listed");

        string[] problems =
        [
            .. blocks.Except(run).Except(listed).Select(id => $"{id}: run it in a test, or add it to {List}"),
            .. run.Concat(listed).Except(blocks).Select(id => $"{id}: no page has this block"),
            .. listed.Where(id => run.Contains(id) || listed.Count(id.Equals) > 1)
                .Select(id => $"{id}: remove it from {List}"),
        ];
        Assert.True(problems.Length == 0, string.Join('\n', problems));
    }

    [Fact]
    public void Every_listed_block_has_a_reason_and_a_named_test_exists()
    {
        Assert.DoesNotMatch(@"\A |(?m)^\S.*(\n\S|\z)", string.Join('\n', Lines));
        Assert.All(
            Regex.Matches(string.Join('\n', Lines), @"\b(tests|jepsen-style-tests)/\S+\.cs"),
            test => Assert.True(File.Exists(Path.Combine(Tree.Root, test.Value)), $"{test.Value} does not exist"));
    }

    [Fact]
    public void A_block_of_commands_has_a_shell_label() => Assert.Empty(
        from block in CodeBlock.All()
        // The command reference is generated, and shows each command's syntax.
        where block.Language is "" or "text" && block.Page != "docs/reference/commands.md"
        where Regex.IsMatch(block.Text, @"(?m)^(\$ |scripts/|(broker|curl|dotnet|kcat|kubectl|sudo) [a-z-])")
        select block.Id);

    [Fact]
    public void Blocks_are_found_in_lists_and_numbered_under_their_heading()
    {
        const string Page = "# A\n```sh\n# no heading\n```\n1. Step\n   ```bash\n   one\n     two\n   ```\n"
            + "## B\n```json\n{}\n```\n```console\n$ run \\\n  more\nresult\n```\n";

        Assert.Equal(
            ["p#A sh # no heading\n", "p#A#2 sh one\n  two\n", "p#B json {}\n", "p#B sh run \\\n  more\n# result\n"],
            CodeBlock.Parse("p", Page).Select(block => $"{block.Id} {block.Language} {block.Text}"));
    }
}
