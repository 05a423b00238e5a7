using Broker.Client;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Testing;
using Xunit;
using static Broker.Server.Queues.State.AcknowledgeType;

namespace Broker.Server.Tests.Queues;

[Trait("Tier", "Default")]
public sealed class QueueFailoverTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Confirmed_state_survives_isolation_a_crash_and_a_restart_of_all_brokers()
    {
        var options = new TestClusterOptions { Settings = { ["auto.leader.rebalance.enable"] = "false" } };
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        await cluster.CreateTopicAsync("dead", 1, Token);
        TestQueue queue = await TestQueue.CreateAsync(
            cluster, "jobs", "errors.deadletterqueue.topic.name=dead", "share.retry.backoff.ms=3600000");
        await using (BrokerClient client = await cluster.ConnectAsync(Token))
            await client.Admin.DeleteTopicAsync("dead", Token);
        TestBroker leader = await cluster.WaitForLeaderAsync("jobs", 0, Token);
        await queue.ProduceAsync(
            default, "delayed broker-delay-ms=3600000", "released", "accepted", "rejected", "locked", "x", "y");
        using ShareWorker stale = await queue.JoinAsync();
        await stale.ReceiveAsync(4);
        Assert.Equal(ErrorCode.None, await stale.AcknowledgeAsync(1, 3, Release, Accept, Reject));

        await leader.IsolateAsync();
        ShareFetchResponse.PartitionData refused = await stale.FetchAsync();
        Assert.Equal((ErrorCode.NotLeaderOrFollower, 0), (refused.ErrorCode, refused.AcquiredRecords.Count));
        await AcceptNextAsync(queue, "locked");
        await cluster.HealAsync(Token);
        await Task.WhenAll(cluster.Brokers.Select(broker => broker.KillAsync()));
        await cluster.HealAsync(Token);
        await AcceptNextAsync(queue, "x");
        await Task.WhenAll(cluster.Brokers.Select(broker => broker.StopAsync()));
        await cluster.HealAsync(Token);

        using ShareWorker reader = await (await TestQueue.CreateAsync(cluster, "dead")).JoinAsync();
        Assert.Equal("rejected", (await reader.ReceiveAsync(1))[0].Value);
        await AcceptNextAsync(queue, "y");
    }

    private static async Task AcceptNextAsync(TestQueue queue, string expected)
    {
        using ShareWorker worker = await queue.JoinAsync();
        ShareWorker.Received record = (await worker.ReceiveAsync(1))[0];
        Assert.Equal(expected, record.Value);
        Assert.Equal(ErrorCode.None, await worker.AcknowledgeAsync(record.Offset, record.Offset, Accept));
    }
}
