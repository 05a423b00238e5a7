using System.Text;
using Broker.Client;
using Broker.Client.Queues;
using Xunit;
using static Broker.Testing.Tests.Orders;

namespace Broker.Testing.Tests.Waits;

public sealed class WaitTests
{
    [Fact]
    public async Task A_group_has_caught_up_once_it_has_committed_every_record()
    {
        await using TestCluster cluster = await StartAsync(1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await cluster.WaitForGroupAsync("billing", Topic, Token);
        await using (var producer = client.CreateProducer<string, string>(new() { TransactionalId = "shop" }))
        {
            await using var transaction = await producer.BeginTransactionAsync(Token);
            await producer.SendAsync(Topic, "a", "followed by a marker", Token);
            await transaction.CommitAsync(Token);
        }

        await cluster.WaitForRecordAsync(Topic, _ => true, Token);
        Task caughtUp = cluster.WaitForGroupAsync("billing", Topic, Token);
        await AssertBlockedAsync(caughtUp);
        await client.Groups.ResetAsync("billing", [new(new(Topic, 0), null, new(1))], Token);
        await caughtUp;
    }

    [Fact]
    public async Task A_group_has_not_caught_up_with_records_behind_an_open_transaction()
    {
        await using TestCluster cluster =
            await TestCluster.StartAsync(new TestClusterOptions { Brokers = 1 }, Token);
        await cluster.CreateTopicAsync(Topic, 1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "shop" });
        await using var transaction = await producer.BeginTransactionAsync(Token);
        await producer.SendAsync(Topic, "a", "open", Token);
        await WriteAsync(cluster, "b", Topic);

        Task caughtUp = cluster.WaitForGroupAsync("billing", Topic, Token);
        await AssertBlockedAsync(caughtUp);
        await transaction.AbortAsync();
        await client.Groups.ResetAsync("billing", [new(new(Topic, 0), null, new(2))], Token);
        await caughtUp;
    }

    [Fact]
    public async Task A_queue_is_empty_once_its_jobs_are_finished()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Queues.CreateAsync("jobs", token: Token);
        await cluster.WaitForEmptyQueueAsync("jobs", Token);
        await WriteAsync(cluster, "a", "jobs");

        Task empty = cluster.WaitForEmptyQueueAsync("jobs", Token);
        await using var consumer = client.CreateQueueConsumer(new QueueConsumerOptions { GroupId = "jobs" });
        consumer.Subscribe("jobs");
        var job = await consumer.ReadAsync(Token).FirstAsync(Token);
        await AssertBlockedAsync(empty);
        job.Accept();
        await empty;
    }

    [Fact]
    public async Task A_record_is_found_through_a_failover()
    {
        await using TestCluster cluster = await StartAsync(3);
        await WriteAsync(cluster, "a");
        Task<ConsumedRecord> found = cluster.WaitForRecordAsync(Topic, record => record.Value is [(byte)'b'], Token);
        await AssertBlockedAsync(found);

        await cluster.KillLeaderAsync(Topic, token: Token);
        await WriteAsync(cluster, "b");

        Assert.Equal("b", Encoding.UTF8.GetString((await found).Value!));
    }

    [Fact]
    public async Task A_timeout_reports_what_is_stuck_where()
    {
        var options = new TestClusterOptions { Brokers = 1, Timeout = TimeSpan.FromSeconds(20) };
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Queues.CreateAsync("jobs", new() { Partitions = 1 }, Token);
        await WriteAsync(cluster, "a", "jobs");
        (Task Wait, string Reason)[] waits =
        [
            (cluster.WaitForGroupAsync("audit", "jobs", Token), "jobs-0 ends at 1, and nothing is committed"),
            (cluster.WaitForGroupAsync("audit", "other", Token), "the topic does not exist"),
            (cluster.WaitForEmptyQueueAsync("jobs", Token), "jobs-0 has 1 unfinished job(s)"),
            (cluster.WaitForEmptyQueueAsync("other", Token), "does not exist"),
            (cluster.WaitForEmptyQueueAsync("shop", "jobs", Token), "'shop' has no such queue"),
            (cluster.WaitForRecordAsync("jobs", _ => false, Token), "none of its 1 record(s) matches"),
        ];

        foreach ((Task wait, string reason) in waits)
            Assert.Contains(reason, (await Assert.ThrowsAsync<TimeoutException>(() => wait)).Message);
    }
}
