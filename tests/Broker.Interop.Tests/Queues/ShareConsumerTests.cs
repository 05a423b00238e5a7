using Broker.Testing;
using Confluent.Kafka;
using Xunit;
using static Broker.Interop.Tests.Queues.ShareConsumer;

namespace Broker.Interop.Tests.Queues;

/// <summary>Queues through librdkafka's share consumer. Only lower bounds on time are asserted.</summary>
public sealed class ShareConsumerTests(QueueCluster cluster) : IClassFixture<QueueCluster>
{
    private const ErrorCode InvalidRecordState = (ErrorCode)121;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private static long Now => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    [Fact]
    public async Task Implicitly_acknowledged_records_are_delivered_once()
    {
        await cluster.CreateAsync("implicit", 3);
        string[] sent = [.. Enumerable.Range(100, 300).Select(i => $"{i}")];
        await Task.WhenAll(sent.Select((value, i) => cluster.SendAsync("implicit", value, i % 3)));
        using (ShareConsumer first = cluster.Join("implicit", "implicit", maxRecords: 30))
        {
            List<Delivery> received = [];
            while (received.Count < sent.Length)
                received.AddRange(first.Receive());
            Assert.Equal(ErrorCode.NoError, first.Commit(Accept));
            Assert.Equal(sent, received.Select(record => record.Value).Order());
            Assert.Empty(first.Errors);
        }

        await cluster.SendAsync("implicit", "next");
        using ShareConsumer second = cluster.Join("implicit");
        Assert.Equal("next", Assert.Single(second.Receive()).Value);
    }

    [Fact]
    public async Task A_released_record_backs_off_and_is_dead_lettered_at_the_delivery_limit()
    {
        await CreateWithDeadLettersAsync("release", "share.retry.backoff.ms=200", "share.delivery.count.limit=3");
        await cluster.SendAsync("release", "job");
        using ShareConsumer consumer = cluster.Join("release");
        long due = 0;
        for (int count = 1; count <= 3; count++)
        {
            Delivery record = Assert.Single(consumer.Receive());
            Assert.True(Now >= due, $"Delivery {count} came during the backoff.");
            Assert.Equal(count, record.Count);
            due = Now + (100 << count);
            Assert.Equal(ErrorCode.NoError, consumer.Commit(Release, record));
        }

        Assert.Equal(
            ["job", "delivery-limit", "3"],
            cluster.ReadFirst("release-dead", "broker-dlq-reason", "broker-dlq-delivery-count"));
    }

    [Fact]
    public async Task A_rejected_record_is_dead_lettered_and_an_accepted_one_is_not()
    {
        await CreateWithDeadLettersAsync("reject");
        using ShareConsumer consumer = cluster.Join("reject");
        await cluster.SendAsync("reject", "good");
        Assert.Equal(ErrorCode.NoError, consumer.Commit(Accept, consumer.Receive()));
        await cluster.SendAsync("reject", "bad");
        Assert.Equal(ErrorCode.NoError, consumer.Commit(Reject, consumer.Receive()));

        Assert.Equal(
            ["bad", "rejected", "reject", "1"],
            cluster.ReadFirst("reject-dead", "broker-dlq-reason", "broker-dlq-topic", "broker-dlq-offset"));
    }

    [Fact]
    public async Task Delayed_and_expired_records_do_not_block_later_ones()
    {
        await cluster.CreateAsync("delay", 1);
        await cluster.SendAsync("delay", "in an hour", header: ("broker-delay-ms", 3_600_000));
        await cluster.SendAsync("delay", "expired", header: ("broker-expires-at", 1));
        await cluster.SendAsync("delay", "now");
        using ShareConsumer consumer = cluster.Join("delay", "implicit");
        Assert.Equal("now", Assert.Single(consumer.Receive()).Value);

        long due = Now + 400;
        await cluster.SendAsync("delay", "soon", header: ("broker-deliver-at", due));
        Assert.Equal(new Delivery(0, 3, "soon", 1), Assert.Single(consumer.Receive()));
        Assert.True(Now >= due, "The record came early.");
    }

    [Fact]
    public async Task An_expired_lock_passes_to_another_consumer()
    {
        await cluster.CreateAsync("lock", 1, "share.record.lock.duration.ms=500");
        await cluster.SendAsync("lock", "job");
        using ShareConsumer slow = cluster.Join("lock"), other = cluster.Join("lock");
        Delivery held = Assert.Single(slow.Receive());

        Assert.Equal(held with { Count = 2 }, Assert.Single(other.Receive()));
        Assert.Equal(InvalidRecordState, slow.Commit(Accept, held));
    }

    [Fact]
    public async Task Twenty_workers_hold_different_records_of_one_partition_at_once()
    {
        await cluster.CreateAsync("twenty", 1);
        await Task.WhenAll(Enumerable.Range(0, 400).Select(i => cluster.SendAsync("twenty", $"{i}")));
        ShareConsumer[] workers = [.. Enumerable.Range(0, 20).Select(_ => cluster.Join("twenty", maxRecords: 5))];
        try
        {
            List<Delivery>[] held = await Task.WhenAll(workers.Select(worker => Task.Run(worker.Receive, Token)));

            Assert.Distinct(held.SelectMany(records => records).Select(record => record.Offset));
            Assert.All(workers, (worker, i) => Assert.Equal(ErrorCode.NoError, worker.Commit(Accept, held[i])));
        }
        finally
        {
            await Task.WhenAll(workers.Select(worker => Task.Run(worker.Dispose, CancellationToken.None)));
        }
    }

    [Fact]
    public async Task Records_arrive_by_priority_and_then_in_order()
    {
        await cluster.CreateAsync("priority", 1, "share.priority.enable=true");
        await Task.WhenAll(
            Enumerable.Range(0, 9).Select(i => cluster.SendAsync("priority", $"{i}", 0, ("broker-priority", i % 3))));
        using ShareConsumer consumer = cluster.Join("priority", "implicit");

        string received = "";
        while (received.Length < 9)
            received += string.Concat(consumer.Receive().Select(record => record.Value));

        Assert.Equal("258147036", received);
    }

    [Theory]
    [InlineData("stopped")]
    [InlineData("killed")]
    public async Task A_group_keeps_its_order_and_marks_its_repeat_when_the_leader_is(string queue)
    {
        await cluster.CreateAsync(queue, 1, "share.ordering=group");
        await Task.WhenAll(SendAsync("a1"), SendAsync("a2"));
        using ShareConsumer stuck = cluster.Join(queue), worker = cluster.Join(queue);
        Assert.Equal("a1", Assert.Single(stuck.Receive()).Value);
        await Task.WhenAll(SendAsync("b1"), SendAsync("b2"));
        Assert.Equal([1, 2, 1], [Work("b1", Release), Work("b1", Accept), Work("b2", Accept)]);

        TestBroker leader = await cluster.Brokers.WaitForLeaderAsync(queue, 0, Token);
        await (queue == "killed" ? leader.KillAsync() : leader.StopAsync());
        try
        {
            Assert.Equal(2, Work("a1", Accept));
            Work("a2", Accept);
        }
        finally
        {
            await leader.RestartAsync(Token);
        }

        Task SendAsync(string job) => cluster.SendAsync(queue, job, 0, ("broker-group-id", job[0]));

        int Work(string expected, int outcome)
        {
            Delivery job = Assert.Single(worker.Receive());
            Assert.Equal((expected, ErrorCode.NoError), (job.Value, worker.Commit(outcome, job)));
            return job.Count;
        }
    }

    [Fact]
    public async Task After_the_leader_is_killed_only_unaccepted_records_return()
    {
        await cluster.CreateAsync("failover", 1);
        using ShareConsumer stuck = cluster.Join("failover"), worker = cluster.Join("failover");
        await cluster.SendAsync("failover", "locked");
        Assert.Single(stuck.Receive());
        await cluster.SendAsync("failover", "accepted");
        Assert.Equal(ErrorCode.NoError, worker.Commit(Accept, worker.Receive()));

        TestBroker killed = await cluster.Brokers.KillLeaderAsync("failover", 0, Token);
        try
        {
            Delivery returned = Assert.Single(worker.Receive());
            Assert.Equal(("locked", ErrorCode.NoError), (returned.Value, worker.Commit(Accept, returned)));
            await cluster.SendAsync("failover", "new");
            Assert.Equal("new", Assert.Single(worker.Receive()).Value);
        }
        finally
        {
            await killed.RestartAsync(Token);
        }
    }

    private async Task CreateWithDeadLettersAsync(string queue, params string[] configs)
    {
        await cluster.Brokers.CreateTopicAsync($"{queue}-dead", 1, Token);
        await cluster.CreateAsync(queue, 1, [$"errors.deadletterqueue.topic.name={queue}-dead", .. configs]);
    }
}
