using Broker.Model;
using Broker.Testing;
using Xunit;

namespace Broker.Client.Tests.EndToEnd;

/// <summary>Each test has one broker of its own, so that no other broker's metadata lags behind a change.</summary>
[Trait("Tier", "Default")]
public sealed class TopicChangeTests : IAsyncLifetime
{
    private static readonly TopicPartition First = new("t", 0);
    private static readonly ConsumerOptions InGroup = new()
    {
        GroupId = "g",
        HeartbeatInterval = TimeSpan.FromMilliseconds(50),
        SubscriptionRefreshInterval = TimeSpan.FromMilliseconds(50),
    };

    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromSeconds(60));
    private TestCluster _cluster = null!;
    private BrokerClient _client = null!;

    private CancellationToken Token => _deadline.Token;

    public async ValueTask InitializeAsync()
    {
        TestClusterOptions options = new() { Brokers = 1, Settings = { ["auto.create.topics.enable"] = "true" } };
        _cluster = await TestCluster.StartAsync(options, Token);
        _client = await _cluster.ConnectAsync(Token);
        await _cluster.CreateTopicAsync("t", 1, Token);
        await SendAsync(0, from: 0);
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _cluster.DisposeAsync();
        _deadline.Dispose();
    }

    [Theory]
    [InlineData("stored")]
    [InlineData("explicit")]
    [InlineData("transaction")]
    public async Task An_old_topics_offset_is_not_committed_to_its_successor(string commit)
    {
        await using var producer = _client.CreateProducer<string, int>(new() { TransactionalId = "x" });
        await using var consumer = _client.CreateConsumer<string, int>(InGroup with { AutoCommit = false });
        await consumer.AssignAsync([First], Token);
        await consumer.ReadAsync(Token).Take(3).CountAsync(Token);
        consumer.Pause(First);
        await _client.Admin.DeleteTopicAsync("t", Token);
        await _cluster.CreateTopicAsync("t", 1, Token);
        await SendAsync(0, from: 100);

        await (commit switch
        {
            "stored" => consumer.CommitAsync(Token),
            "explicit" => consumer.CommitAsync(new Dictionary<TopicPartition, Offset> { [First] = new(3) }, Token),
            _ => (await producer.BeginTransactionAsync(consumer, Token)).CommitAsync(Token),
        });

        Assert.Null(await consumer.CommittedAsync(First, Token));
        consumer.Resume(First);
        Assert.Equal(100, (await consumer.ReadAsync(Token).FirstAsync(record => record.Value >= 100, Token)).Value);
    }

    [Theory]
    [InlineData(RebalanceProtocol.Consumer)]
    [InlineData(RebalanceProtocol.Classic)]
    public async Task Latest_does_not_skip_records_of_partitions_added_under_the_group(RebalanceProtocol protocol)
    {
        ConsumerOptions options = InGroup with { OffsetReset = OffsetResetPolicy.Latest, Protocol = protocol };
        await using (var first = _client.CreateConsumer<string, int>(options))
        {
            first.Subscribe("t");
            while (first.Assignment.Count == 0)
                await Task.Delay(10, Token);
            Assert.Equal(new Offset(5), await first.PositionAsync(First, Token));
        }

        await _client.Admin.AddPartitionsAsync("t", 2, Token);
        await SendAsync(1, from: 100);
        await using var next = _client.CreateConsumer<string, int>(options);
        next.Subscribe("t");
        Assert.Equal(100, (await next.ReadAsync(Token).FirstAsync(Token)).Value);

        await _client.Admin.AddPartitionsAsync("t", 3, Token);
        await SendAsync(2, from: 200);
        Assert.Equal(200, (await next.ReadAsync(Token).FirstAsync(record => record.Value >= 200, Token)).Value);
    }

    [Fact]
    public async Task A_send_auto_creates_a_topic_that_was_deleted_under_the_producer()
    {
        await using var producer = _client.CreateProducer<string, int>();
        await producer.SendAsync("t", "k", 1, Token);
        await _client.Admin.DeleteTopicAsync("t", Token);

        Assert.Equal(Offset.Zero, (await producer.SendAsync(new("t", "k", 2) { Partition = 0 }, Token)).Offset);
    }

    // From another client, so that the consumer's metadata stays as it was.
    private async Task SendAsync(int partition, int from)
    {
        await using BrokerClient other = await _cluster.ConnectAsync(Token);
        await using var producer = other.CreateProducer<string, int>();
        foreach (int value in Enumerable.Range(from, 5))
            await producer.PostAsync(new("t", null, value) { Partition = partition }, Token);
    }
}
