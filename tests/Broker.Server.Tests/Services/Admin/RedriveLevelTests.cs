using Broker.Client;
using Broker.Protocol.Admin;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Services.Admin;

[Trait("Tier", "Default")]
public sealed class RedriveLevelTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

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
