using System.Text.Json.Nodes;
using Broker.Client;
using Xunit;

namespace Broker.Cli.Tests.Commands.Groups;

public sealed class GroupChangeTests(CliFixture cli)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Only_the_offsets_of_one_topic_are_deleted_and_not_by_a_dry_run()
    {
        (string old, string kept) = (await cli.NewTopicAsync(), await cli.NewTopicAsync());
        await using BrokerClient client = await cli.Cluster.ConnectAsync(Token);
        await client.Groups.ResetAsync(old, [new(new(old, 0), null, new(0)), new(new(kept, 0), null, new(0))], Token);
        string[] line = ["group", "delete-offsets", old, "--topic", old];

        Assert.Contains("would delete", (await cli.RunAsync([.. line, "--dry-run"])).Success());
        JsonNode deleted = JsonNode.Parse((await cli.RunAsync([.. line, "--format=json"])).Success())!;

        Assert.Equal("""[{"partition":0,"committed":0}]""", deleted["offsets"]!.ToJsonString());
        Assert.Equal(kept, Assert.Single(await client.Groups.ListOffsetsAsync(old, Token)).Key.Topic);
        Assert.Contains("no committed offsets", (await cli.RunAsync(line)).Error);
    }

    [Fact]
    public async Task The_dry_run_of_a_deletion_fails_while_a_member_reads_the_topic()
    {
        string topic = await cli.NewTopicAsync();
        (await cli.PipeAsync("a\n", "produce", topic)).Success();
        await using BrokerClient client = await cli.Cluster.ConnectAsync(Token);
        await client.Groups.ResetAsync(topic, [new(new(topic, 0), null, new(0))], Token);
        await using var member = client.CreateConsumer<byte[], byte[]>(new() { GroupId = topic });
        member.Subscribe(topic);
        await member.ReadAsync(Token).FirstAsync(Token);

        CliResult result = await cli.RunAsync("group", "delete-offsets", topic, "--topic", topic, "--dry-run");

        Assert.Contains("GROUP_SUBSCRIBED_TO_TOPIC", result.Error);
    }

    [Fact]
    public async Task A_config_is_set_and_reset()
    {
        const string Name = "consumer.session.timeout.ms";
        string[] line = ["group", "configure", "tuned"];

        Assert.Matches($"{Name} +50000 +set", (await cli.RunAsync([.. line, "-c", $"{Name}=50000"])).Success());
        Assert.DoesNotContain("50000", (await cli.RunAsync([.. line, "--delete-config", Name])).Success());
        Assert.Contains("queue configure", (await cli.RunAsync([.. line, "-c", "share.isolation.level=x"])).Error);
    }
}
