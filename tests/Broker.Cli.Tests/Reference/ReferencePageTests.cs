using Broker.Cli.Tests.Contracts;
using Xunit;

namespace Broker.Cli.Tests.Reference;

/// <summary>The generated pages in docs/reference match the code.</summary>
public sealed class ReferencePageTests(CliFixture cli)
{
    private const string Remedy = "scripts/docs --generate";

    [Fact]
    public void The_commands_are_current() => Verify("commands.md", CommandPage.Render());

    [Fact]
    public void The_broker_settings_are_current() => Verify("settings.md", SettingPage.Render());

    [Fact]
    public void The_topic_configs_are_current() =>
        Verify("topic-configs.md", ConfigPages.Topics(new(cli.Cluster[1].Options.Topics)));

    [Fact]
    public void The_group_configs_are_current() => Verify("group-configs.md", ConfigPages.Groups());

    [Fact]
    public void The_metrics_are_current() => Verify("metrics.md", MetricPage.Render());

    [Theory]
    [InlineData("a|b `c|d`", @"a\|b `c\|d`")]
    [InlineData("<id> * __x a_b `<id>*`", @"\<id> \* \_\_x a_b `<id>*`")]
    [InlineData("one\ntwo", "one<br>two")]
    [InlineData("a [backup](backup.md#verify)", "a [backup](../operate/backup.md#verify)")]
    public void A_description_becomes_one_cell(string text, string cell) => Assert.Equal(cell, Markdown.Cell(text));

    private static void Verify(string page, string content)
    {
        string path = Path.Combine(Checkout.Root, "docs", "reference", page);
        string expected = $"<!-- Generated from the code by {Remedy}. Do not edit. -->\n\n{content}\n";
        if (Environment.GetEnvironmentVariable("BROKER_RECORD_CONTRACTS") == "1")
            File.WriteAllText(path, expected);

        string actual = File.ReadAllText(path);
        string[] old = actual.Split('\n'), current = expected.Split('\n');
        IEnumerable<string> changes = old.Except(current).Select(line => $"- {line}\n")
            .Concat(current.Except(old).Select(line => $"+ {line}\n"));
        Assert.True(actual == expected, $"{page} is out of date. Run {Remedy}\n{string.Concat(changes)}");
    }
}
