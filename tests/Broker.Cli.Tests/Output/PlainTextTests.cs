using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model;
using Xunit;

namespace Broker.Cli.Tests.Output;

public sealed class PlainTextTests(CliFixture cli)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("a\r\n\tb\0", @"a\u000d\u000a\u0009b\u0000")]
    [InlineData("\u007f\u0085\u009b2J", @"\u007f\u0085\u009b2J")]
    [InlineData("\u202eabc\u2066\u2028", @"\u202eabc\u2066\u2028")]
    [InlineData(@"größe 注文 C:\data [red]", @"größe 注文 C:\data [red]")]
    public void Only_control_characters_are_escaped(string text, string expected) =>
        Assert.Equal(expected, PlainText.Line(text));

    [Fact]
    public async Task A_name_is_escaped_in_tables_messages_and_errors_but_not_in_data()
    {
        const string Name = "billing\e[31m\nrow";
        const string Escaped = @"billing\u001b[31m\u000arow";
        string topic = await cli.NewTopicAsync();
        await using BrokerClient client = await cli.Cluster.ConnectAsync(Token);
        await client.Groups.ResetAsync(Name, [new(new(topic, 0), null, new Offset(0))], Token);
        await using var producer = client.CreateProducer<string, string>(new());
        await producer.SendAsync(topic, "key", Name, Token);

        Assert.Contains(Escaped, (await cli.RunAsync("group", "list")).Success());
        CliResult reset = await cli.RunAsync("group", "reset", Name, "-t", topic, "--to=end", "--format=json");
        Assert.Equal(Name, (string?)JsonNode.Parse(reset.Success())!["group"]);
        Assert.Contains(Escaped, (await cli.RunAsync("group", "delete", Name)).Success());
        Assert.Contains(Escaped, (await cli.RunAsync("group", "delete", Name)).Error);
        Assert.Equal(Name + "\n", (await cli.RunAsync("consume", topic, "--from=earliest", "-n", "1")).Success());
    }
}
