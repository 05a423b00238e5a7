using Broker.Client;
using Broker.Protocol.Admin;
using Broker.Server.Queues.State;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Queues.Admin;

[Trait("Tier", "Default")]
public sealed class RedriveLevelTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory(Timeout = 90_000)]
    [InlineData("9", "earliest")]
    [InlineData("10", "latest")]
    public async Task A_group_that_is_older_or_starts_at_the_end_only_watches_dead_letters(string level, string start)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        TestClusterOptions options = new() { Brokers = 1, Settings = { ["metadata.founding.level"] = level } };
        await using TestCluster cluster = await TestCluster.StartAsync(options, token);
        await using BrokerClient client = await cluster.ConnectAsync(token);
        TestQueue letters = await TestQueue.CreateAsync(cluster, "jobs.dlq", $"share.auto.offset.reset={start}");
        TestQueue queue = await TestQueue.CreateAsync(cluster, "jobs", "broker.queue=true");
        await queue.ProduceAsync(1);
        using ShareWorker worker = await queue.JoinAsync(), watcher = await letters.JoinAsync();
        await worker.ReceiveAsync(1);
        await worker.AcknowledgeAsync(0, 0, AcknowledgeType.Reject);
        while ((await client.Queues.ListOffsetsAsync("jobs", token))[0].Backlog != 0)
            await Task.Delay(20, token);

        await watcher.FetchAsync();
        await watcher.AcknowledgeAsync(0, 0, AcknowledgeType.Accept);

        Assert.Equal(0, (await client.Queues.ListOffsetsAsync("jobs.dlq", token))[0].Backlog);
        await Assert.ThrowsAnyAsync<RequestException>(() => client.Queues.DeleteAsync("jobs", token));
        Assert.Equal(1, (await client.Queues.RedriveAsync("jobs", new(), token)).Redriven);
    }

    [Fact]
    public async Task Every_broker_redrives_at_the_level_that_has_no_lanes()
    {
        TestClusterOptions options = new() { Settings = { ["metadata.founding.level"] = "8" } };
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await cluster.CreateTopicAsync("jobs", 1, Token);
        await cluster.CreateTopicAsync("dead", 1, Token);
        Dictionary<string, string?> configs = new()
        {
            ["share.auto.offset.reset"] = "earliest",
            ["errors.deadletterqueue.topic.name"] = "dead",
        };
        await client.Queues.ConfigureAsync("workers", configs, Token);
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync("jobs", null, "job", Token);
        await using var worker = client.CreateQueueConsumer<string, string>(new() { GroupId = "workers" });
        worker.Subscribe("jobs");

        using var deadline = new CancellationTokenSource(2 * options.Timeout);
        CallContext call = new(Principal.Anonymous, "127.0.0.1", "", "", deadline.Token) { Timeout = options.Timeout };
        for (int broker = 1; broker <= 3; broker++)
        {
            await Assert.Single(await worker.ReceiveAsync(1, options.Timeout, Token)).RejectAsync(Token);
            AdminService admin = cluster[broker].Node.Services!.Admin;
            for (RedriveResponse? step = null; step is not { Redriven: 1 }; await Task.Delay(10, deadline.Token))
                step = await admin.RunAsync(call, QueueOperations.Redrive, new("workers", Cursor: step?.Cursor));
        }

        Assert.Equal("job", Assert.Single(await worker.ReceiveAsync(1, options.Timeout, Token)).Value);
    }
}
