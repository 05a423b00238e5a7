using Broker.Client;
using Broker.Protocol;
using Broker.Server.Queues.State;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Queues;

[Trait("Tier", "Default")]
public sealed class MarkerSkipperTests
{
    [Theory(Timeout = 60_000)]
    [InlineData("9")]
    [InlineData("10")]
    public async Task Markers_and_aborted_records_are_not_jobs_of_an_unordered_queue(string level)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        TestClusterOptions options = new() { Brokers = 1, Settings = { ["metadata.founding.level"] = level } };
        await using TestCluster cluster = await TestCluster.StartAsync(options, token);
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
