using System.CommandLine;
using System.Text.RegularExpressions;
using Broker.Cli.Tests.Contracts;
using Broker.Cli.Tests.Reference;
using Broker.HttpApi.Tests;
using Broker.Interop.Tests.Manual;
using Broker.Testing;
using Xunit;

namespace Broker.Documented.Tests;

/// <summary>This version accepts the frozen commands and HTTP requests.</summary>
public sealed class CommandTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void The_commands_in_shell_blocks_parse() => Breaks.None(CommandSyntax.ErrorsIn(FrozenManual.Blocks));

    /// <summary>A sentence may leave out required arguments, so only the command and its options count.</summary>
    [Fact]
    public void The_commands_in_sentences_exist_with_their_options()
    {
        Dictionary<string, Command> commands = CommandList.All().ToDictionary();
        string[] released =
        [
            .. Regex.Matches(FrozenManual.ReadArchive()["docs/reference/commands.md"], "(?m)^#+ broker (.+)")
                .Select(heading => heading.Groups[1].Value),
        ];
        (string Page, string Text, string Name)[] shown =
        [
            .. from span in FrozenManual.Spans
               let text = Regex.Replace(span.Text, "^broker ", "") + " "
               let name = released.Where(each => text.StartsWith($"{each} ", StringComparison.Ordinal))
                   .MaxBy(each => each.Length)
               where name is not null
               select (span.Page, text, name),
        ];

        Assert.NotEmpty(shown);
        Breaks.None(
            from each in shown
            let command = commands.GetValueOrDefault(each.Name)
            let options = Regex.Matches(each.Text.Split(" -- ")[0], @"(?<= )--?[a-zA-Z][\w-]*")
            where command is null || options.Select(option => option.Value).Except(OptionsOf(command)).Any()
            select $"{each.Page}: broker {each.Text}");
    }

    [Fact]
    [Trait("Tier", "Default")]
    public async Task The_curl_examples_print_what_the_guide_shows()
    {
        Requires.Programs("bash", "curl", "jq");
        await using TestCluster cluster =
            await TestCluster.StartAsync(new TestClusterOptions { Brokers = 1, HttpApi = true }, Token);
        string script = string.Concat(
            from block in FrozenManual.Blocks
            where block is { Page: "docs/develop/http-api.md", Language: CodeBlock.Shell }
            where block.Heading is not ("Schemas" or "Security")
            select block.Text);
        const string Address = "http://127.0.0.1:9292/api/v1";
        Assert.Equal([Address], Regex.Matches(script, @"https?://\S+").Select(url => url.Value));
        script = script.Replace(Address, $"{new Uri(cluster[1].HttpUrl, "/api/v1")}");

        await CurlExamples.CheckAsync(script, password: null, Token);
    }

    internal static IEnumerable<string> OptionsOf(Command command) =>
        command.Options.SelectMany(option => option.Aliases.Prepend(option.Name))
            .Concat(command.Parents.OfType<Command>().SelectMany(OptionsOf));
}
