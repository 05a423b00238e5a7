using Broker.Client;
using Broker.Protocol;
using Broker.Server.Queues.State;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Queues;

[Trait("Tier", "Default")]
public sealed class BacklogCounterTests
{
    [Fact(Timeout = 60_000)]
    public async Task Markers_and_aborted_records_are_not_jobs_of_an_unordered_queue()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using TestCluster cluster = await TestCluster.StartAsync(1, token);
        await using BrokerClient client = await cluster.ConnectAsync(token);
        TestQueue queue = await TestQueue.CreateAsync(cluster, "jobs", "broker.queue=true");
        await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "sender" });
        foreach (bool commits in (bool[])[true, false, true])
        {
            await using var transaction = await producer.BeginTransactionAsync(token);
            await producer.SendAsync("jobs", null, new string('x', 5000), token);
            await (commits ? transaction.CommitAsync(token) : transaction.AbortAsync());
        }

        using ShareWorker worker = await queue.JoinAsync();
        Assert.Equal(0, (await worker.ReceiveAsync(1))[0].Offset);
        Assert.Equal(ErrorCode.None, await worker.AcknowledgeAsync(0, 0, AcknowledgeType.Accept));

        Assert.Equal(4, (await client.Queues.ListOffsetsAsync("jobs", token))[0].StartOffset?.Value);
        await worker.ReceiveAsync(1);
        await worker.AcknowledgeAsync(4, 4, AcknowledgeType.Accept);
        Assert.Equal(0, (await client.Queues.ListOffsetsAsync("jobs", token))[0].Backlog);
    }
}
