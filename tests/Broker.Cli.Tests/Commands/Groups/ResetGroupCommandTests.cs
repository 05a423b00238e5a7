using Broker.Client;
using Broker.Model;
using Xunit;

namespace Broker.Cli.Tests.Commands.Groups;

public sealed class ResetGroupCommandTests(CliFixture cli)
{
    [Theory]
    [InlineData("beginning", 0)]
    [InlineData("ms:1000", 0)]
    [InlineData("2h", 1)]
    [InlineData("2999-01-31T12:00:00Z", 3)]
    public async Task It_commits_the_first_offset_at_or_after_the_position(string to, long expected)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        string topic = await cli.NewTopicAsync();
        await using BrokerClient client = await cli.Cluster.ConnectAsync(token);
        await using var producer = client.CreateProducer<string, int>();
        foreach (int age in (int[])[3, 1, 0])
            await producer.SendAsync(new(topic, null, age) { Timestamp = DateTimeOffset.UtcNow.AddHours(-age) }, token);
        await client.Groups.ResetAsync(topic, [new(new(topic, 0), null, new Offset(2))], token);

        (await cli.RunAsync("group", "reset", topic, "--topic", topic, "--to", to)).Success();

        Assert.Equal(new Offset(expected), (await client.Groups.ListOffsetsAsync(topic, token))[new(topic, 0)]);
    }
}
