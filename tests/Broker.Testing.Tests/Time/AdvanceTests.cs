using Broker.Client;
using Broker.Client.Queues;
using Broker.Model;
using Xunit;
using static Broker.Testing.Tests.Orders;

namespace Broker.Testing.Tests.Time;

public sealed class AdvanceTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Delays_and_expiries_count_from_the_advanced_time(int brokers)
    {
        await using TestCluster cluster = await TestCluster.StartAsync(brokers, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Queues.CreateAsync("jobs", new() { Partitions = 1 }, Token);
        await using Producer producer = client.CreateProducer();
        TestBroker leader = await cluster.WaitForLeaderAsync("jobs", token: Token);
        await cluster.AdvanceAsync(TimeSpan.FromDays(30), Token);

        var job = new ProducerRecord { Topic = "jobs", Value = "a"u8.ToArray() };
        await producer.SendAsync(job.WithDelay(Hour), Token);
        await producer.SendAsync(job.WithTimeToLive(2 * Hour).WithDelay(3 * Hour), Token);
        await using var consumer = client.CreateQueueConsumer(new QueueConsumerOptions { GroupId = "jobs" });
        consumer.Subscribe("jobs");
        var received = consumer.ReadAsync(Token).FirstAsync(Token).AsTask();
        await cluster.AdvanceAsync(Hour / 2, Token);
        await AssertBlockedAsync(received);

        await cluster.AdvanceAsync(Hour, Token);
        Assert.Equal(0, (await received.WaitAsync(cluster.Options.Timeout, Token)).Offset.Value);
        Assert.Empty(await ReadAsync(cluster, "jobs.dlq"));

        await cluster.AdvanceAsync(Hour, Token);
        Assert.Single(await ReadAsync(cluster, "jobs.dlq"));
        Assert.Same(leader, await cluster.WaitForLeaderAsync("jobs", token: Token));
    }

    [Fact]
    public async Task A_lock_times_out_and_its_backoff_ends_while_the_member_stays()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Queues.CreateAsync("jobs", new() { Partitions = 1 }, Token);
        await WriteAsync(cluster, "a", "jobs");
        await using var consumer = client.CreateQueueConsumer(new QueueConsumerOptions { GroupId = "jobs" });
        consumer.Subscribe("jobs");
        await using var jobs = consumer.ReadAsync(Token).GetAsyncEnumerator(Token);
        Assert.True(await jobs.MoveNextAsync());
        string member = (await client.Queues.DescribeAsync("jobs", Token)).Members.Single().Id;

        await cluster.AdvanceAsync(Hour, Token);
        await cluster.AdvanceAsync(Hour, Token);

        Assert.True(await jobs.MoveNextAsync());
        Assert.Equal(2, jobs.Current.DeliveryCount);
        Assert.Equal(member, (await client.Queues.DescribeAsync("jobs", Token)).Members.Single().Id);
    }

    [Fact]
    public async Task Retention_deletes_old_records_and_keeps_new_ones_also_after_a_restart()
    {
        await using TestCluster cluster = await StartAsync(3);
        await WriteAsync(cluster, "old");
        await cluster.AdvanceAsync(TimeSpan.FromDays(6), Token);
        Assert.Equal(["old"], await ReadAsync(cluster));
        await cluster.AdvanceAsync(TimeSpan.FromDays(2), Token);
        Assert.Empty(await ReadAsync(cluster));

        await WriteAsync(cluster, "new");
        foreach (TestBroker broker in cluster.Brokers)
            await broker.RestartAsync(Token);
        await cluster.KillLeaderAsync(Topic, token: Token);
        await cluster.AdvanceAsync(TimeSpan.FromDays(6), Token);
        Assert.Equal(["new"], await ReadAsync(cluster));

        await cluster.AdvanceAsync(TimeSpan.FromDays(2), Token);
        await cluster.HealAsync(Token);
        Assert.Empty(await ReadAsync(cluster));
    }

    [Fact]
    public async Task Retention_dead_letters_what_a_share_group_has_not_finished()
    {
        await using TestCluster cluster = await StartAsync(1);
        await cluster.CreateTopicAsync("dead", token: Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        Dictionary<string, string?> configs = new() { ["errors.deadletterqueue.topic.name"] = "dead" };
        await client.Queues.ConfigureAsync("billing", configs, Token);
        await client.Queues.ResetAsync("billing", [new(new(Topic, 0), null, Offset.Zero)], Token);
        await WriteAsync(cluster, "a");

        await cluster.AdvanceAsync(TimeSpan.FromDays(8), Token);

        Assert.Equal(["a"], await ReadAsync(cluster, "dead"));
        Assert.Empty(await ReadAsync(cluster));
    }

    [Fact]
    public async Task Only_timestamps_from_the_system_clock_are_moved()
    {
        await using TestCluster cluster = await StartAsync(1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using Producer producer = client.CreateProducer();
        await cluster.AdvanceAsync(Hour, Token);
        var now = DateTimeOffset.FromUnixTimeMilliseconds(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());

        foreach ((DateTimeOffset sent, DateTimeOffset stored) in
            new[] { (now, now + Hour), (now + Hour, now + Hour), (now - Hour, now - Hour) })
        {
            Offset offset = (await producer.SendAsync(new() { Topic = Topic, Timestamp = sent }, Token)).Offset;
            ConsumedRecord record = await cluster.WaitForRecordAsync(Topic, one => one.Offset == offset, Token);
            Assert.Equal(stored, record.Timestamp);
        }
    }

    [Fact]
    public async Task The_clock_fires_the_timers_that_became_due()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        Task soon = Task.Delay(Hour, cluster.Clock, Token), later = Task.Delay(2 * Hour, cluster.Clock, Token);
        await Task.Delay(TimeSpan.FromMilliseconds(1), cluster.Clock, Token);

        await cluster.AdvanceAsync(Hour, Token);
        await soon;
        await AssertBlockedAsync(later);
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => cluster.AdvanceAsync(-Hour, Token));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => cluster.AdvanceAsync(TimeSpan.MaxValue, Token));
        await cluster.AdvanceAsync(Hour, Token);
        await later;
    }
}
