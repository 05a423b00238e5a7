using Broker.Testing;
using Xunit;

namespace Broker.Client.Hosting.Tests.Guide;

[Trait("Tier", "Default")]
public sealed class TestingGuideTests
{
    [Fact]
    public async Task The_guide_runs()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        // <snippet>
        await using TestCluster cluster = await TestCluster.StartAsync(brokers: 3, token);
        await cluster.CreateTopicAsync("orders", partitions: 1, token);
        await using BrokerClient client = await cluster.ConnectAsync(token);
        await using var producer = client.CreateProducer<string, string>();

        await producer.SendAsync("orders", "a", "before", token);
        await cluster.KillLeaderAsync("orders", partition: 0, token);
        RecordPosition position = await producer.SendAsync("orders", "a", "after", token);

        Assert.Equal(1, position.Offset.Value);
        // </snippet>

        // <snippet>
        await cluster.HealAsync(token);
        TestBroker leader = await cluster.WaitForLeaderAsync("orders", partition: 0, token);
        await leader.IsolateAsync();

        Assert.NotSame(leader, await cluster.WaitForLeaderAsync("orders", partition: 0, token));
        // </snippet>
    }
}
