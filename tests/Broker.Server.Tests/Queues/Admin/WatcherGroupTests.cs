using Broker.Client;
using Broker.Server.Queues.State;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Queues.Admin;

[Trait("Tier", "Default")]
public sealed class WatcherGroupTests
{
    [Fact(Timeout = 90_000)]
    public async Task A_group_that_starts_at_the_end_only_watches_dead_letters()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using TestCluster cluster = await TestCluster.StartAsync(1, token);
        await using BrokerClient client = await cluster.ConnectAsync(token);
        TestQueue letters = await TestQueue.CreateAsync(cluster, "jobs.dlq", "share.auto.offset.reset=latest");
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
}
