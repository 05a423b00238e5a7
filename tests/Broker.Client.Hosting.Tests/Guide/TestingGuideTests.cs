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
        var options = new TestClusterOptions { Brokers = 3 };
        await using TestCluster cluster = await TestCluster.StartAsync(options, token);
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

        // <snippet>
        await cluster.HealAsync(token);
        Task lost = cluster.LoseProduceResponseAsync("orders", token);
        position = await producer.SendAsync("orders", "a", "stored once", token);
        await lost;

        Assert.Equal(2, position.Offset.Value);
        // </snippet>

        // <snippet>
        await cluster.RunWithFaultsAsync(
            async cancellation =>
            {
                for (int order = 0; order < 100; order++)
                    await producer.SendAsync("orders", "b", $"order {order}", cancellation);
            },
            new FaultScheduleOptions { Kinds = FaultKinds.Kill | FaultKinds.Pause | FaultKinds.LostResponse },
            token);
        // </snippet>
    }

    [Fact]
    public async Task The_guide_to_protocols_and_time_runs()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        // <snippet>
        var options = new TestClusterOptions { Amqp = true, HttpApi = true };
        await using TestCluster cluster = await TestCluster.StartAsync(options, token);
        Uri amqp = cluster[1].AmqpUrl;
        using var http = new HttpClient { BaseAddress = cluster[1].HttpUrl };
        // </snippet>
        Assert.Equal("amqp", amqp.Scheme);
        Assert.Equal("live\n", await http.GetStringAsync("health/live", token));
        await using BrokerClient client = await cluster.ConnectAsync(token);
        await using var producer = client.CreateProducer<string, string>();

        // <snippet>
        await client.Queues.CreateAsync("jobs", token: token);
        var job = new ProducerRecord<string, string>("jobs", null, "remind");
        await producer.SendAsync(job.WithTimeToLive(TimeSpan.FromDays(1)), token);

        await cluster.AdvanceAsync(TimeSpan.FromDays(1), token);

        ConsumedRecord expired = await cluster.WaitForRecordAsync("jobs.dlq", _ => true, token);
        Assert.Equal("remind"u8.ToArray(), expired.Value);
        // </snippet>
    }
}
