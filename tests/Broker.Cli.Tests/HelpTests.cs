using System.CommandLine;
using System.Diagnostics;
using Broker.Cli.Help;
using Broker.Cli.Tests.Contracts;
using Broker.Cli.Tests.Reference;
using Xunit;

namespace Broker.Cli.Tests;

public sealed class HelpTests(CliFixture cli)
{
    [Fact]
    public void Every_command_has_an_example() =>
        Assert.DoesNotContain(CommandList.All(), each => !CommandExamples.Of(each.Command).Any());

    [Fact]
    public void Every_example_parses()
    {
        RootCommand root = CommandTree.Create();
        Assert.Empty(
            from example in CommandExamples.All
            from error in CommandSyntax.ErrorsOf(root, [.. ShellCommands.Find(example).Single()])
            select $"{example}: {error}");
    }

    [Fact]
    public async Task The_overview_lists_every_command_and_begins_with_the_everyday_ones()
    {
        string help = (await cli.RunAsync("--help")).Success();

        Assert.Matches(@"Everyday commands:\s+dev .*\s+topic ", help);
        Assert.All(CommandTree.Create().Subcommands, command => Assert.Contains($"\n  {command.Name} ", help));
        Assert.Equal(help, (await cli.RunAsync("help")).Success());
    }

    [Theory]
    [InlineData("help topic create")]
    [InlineData("topic help create")]
    [InlineData("topic create --help")]
    public async Task The_help_of_a_command_has_its_options_and_examples(string line) => Assert.Matches(
        @"(?s)--replication-factor.*Examples:\s+broker topic create orders",
        (await cli.RunAsync(line.Split(' '))).Success());

    [Theory]
    [InlineData("status", "cluster status")]
    [InlineData("--profile prod status --watch", "cluster status --profile prod --watch")]
    [InlineData("-b a:1 --format=json topic list", "topic list -b a:1 --format json")]
    [InlineData("topic --profile help describe help", "topic describe --profile help help")]
    [InlineData("topic describe status", "topic describe status")]
    [InlineData("site status", "site status")]
    [InlineData("--profile p deploy restart -- help -b x", "deploy restart --profile p -- help -b x")]
    public void Short_forms_are_expanded(string line, string expected)
    {
        ParseResult parsed = CommandLine.Parse(CommandTree.Create(), line.Split(' '));

        Assert.Empty(parsed.Errors);
        Assert.Equal(expected, string.Join(' ', parsed.Tokens.Select(token => token.Value)));
    }

    [Theory]
    [InlineData("help topics", "Unrecognized command or argument 'topics'")]
    [InlineData("consume t --from-beginning", "--from-beginning; use --from earliest")]
    [InlineData("consume --topic t --max-messages 1", "as an argument, as in: broker consume orders")]
    [InlineData("consume t --max-messages=1", "use --count N")]
    [InlineData("topic --list --bootstrap-server a:1", "as in: broker topic list")]
    [InlineData("group --reset-offsets --group g", "as in: broker group reset")]
    [InlineData("group reset g --topic t --to earliest --execute", "leave it out")]
    [InlineData("apply cluster.yaml --execute", "use --yes")]
    [InlineData("produce t --producer.config a.properties", "use --profile FILE")]
    public async Task A_spelling_of_another_tool_gets_a_hint(string line, string hint)
    {
        CliResult result = await cli.RunAsync(line.Split(' '));

        Assert.Contains(hint, result.Error);
        Assert.Equal(2, result.Code);
    }

    [Theory]
    [InlineData("broker top", "topic")]
    [InlineData("broker topic re", "restore restores")]
    [InlineData("broker consume t --un", "--until-end")]
    [InlineData("broker apply clu", "")]
    public async Task Bash_completes_commands_and_options(string line, string expected)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs Bash");
        string script = (await cli.RunAsync("completion", "bash")).Success()
            + "COMP_LINE=$1 COMP_POINT=${#1} COMP_WORDS=(\"$0\"); _broker; echo \"${COMPREPLY[*]}\"";
        ProcessStartInfo start = new("bash", ["-c", script, CliFixture.Executable, line]);
        start.RedirectStandardOutput = true;
        using Process bash = Process.Start(start)!;

        string output = await bash.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        Assert.Equal(expected, output.Trim());
    }
}
