using System.Runtime.CompilerServices;
using System.Text;
using Broker.Client.Queues;
using Broker.Model;
using Broker.Protocol;
using Broker.Testing;
using Microsoft.Extensions.Configuration;
using Xunit;

namespace Broker.Client.Tests.EndToEnd;

[Trait("Tier", "Default")]
public sealed class SafeDefaultsTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void Options_from_configuration_keep_the_defaults_of_their_other_members()
    {
        QueueConsumerOptions bound = new ConfigurationBuilder()
            .AddInMemoryCollection([new("DefaultToEarliest", "false")]).Build().Get<QueueConsumerOptions>()!;

        Assert.Equal(
            (false, true, TimeSpan.FromHours(1)),
            (bound.DefaultToEarliest, bound.IsolateLastDelivery, bound.AutoRenewFor));
        Assert.Equal(16 << 20, ProducerOptions.Default.PartitionBufferBytes);
    }

    [Fact]
    public void Every_failed_call_is_classified()
    {
        RequestException late = new(ErrorCode.RequestTimedOut, "no response");
        Assert.Equal(new(true, true), BrokerError.Of(late));
        Assert.Equal(new(true, false), BrokerError.Of(late.ForWrite(new("t", 0), mayBeWritten: false)));
        Assert.Equal(new(false, false), BrokerError.Of(new RequestException(ErrorCode.TopicAuthorizationFailed, "no")));
        Assert.Null(BrokerError.Of(new TimeoutException()));
        Assert.All(
            typeof(BrokerClient).Assembly.GetExportedTypes().Where(type => type.IsAssignableTo(typeof(Exception))),
            type => Assert.NotNull(BrokerError.Of((Exception)RuntimeHelpers.GetUninitializedObject(type))));
    }

    [Fact]
    public async Task No_record_is_skipped_emptied_or_read_after_its_abort()
    {
        await using TestCluster cluster = await StartAsync();
        await cluster.CreateTopicAsync("t", token: Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using (var aborted = client.CreateProducer<string, string>(new() { TransactionalId = "a" }))
        {
            await using IBrokerTransaction transaction = await aborted.BeginTransactionAsync(Token);
            await aborted.SendAsync("t", null, "aborted", Token);
        }

        await using Producer producer = client.CreateProducer();
        ProducerRecord record = new() { Topic = "t", Value = ReadOnlyMemory<byte>.Empty };
        var ambiguous = await Assert.ThrowsAsync<ArgumentException>(() => producer.SendAsync(record, Token));
        Assert.Matches("ProducerRecord.Empty.*Tombstone", ambiguous.Message);
        await producer.SendAsync(
            record with { Value = "kept"u8.ToArray(), Headers = [new("outbox-id", [1]), new("other", [2])] }, Token);

        await using Consumer raw = client.CreateConsumer();
        await raw.AssignAsync(
            new Dictionary<TopicPartition, StartPosition> { [new("t", 0)] = StartPosition.Earliest }, Token);
        ConsumedRecord first = await raw.ReadAsync(Token).FirstAsync(Token);
        Assert.Equal(("kept", "other"), (Encoding.UTF8.GetString(first.Value!), Assert.Single(first.Headers).Key));

        // A loop ends early, and a callback swallows its cancellation.
        await using var consumer = client.CreateConsumer<string, string>(new() { GroupId = "g" });
        consumer.Subscribe("t");
        await consumer.ReadAsync(Token).FirstAsync(Token);
        using var cancel = CancellationTokenSource.CreateLinkedTokenSource(Token);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => consumer.ConsumeAsync((_, _) => cancel.CancelAsync(), cancel.Token));
        Assert.Equal("kept", (await consumer.ReadAsync(Token).FirstAsync(Token)).Value);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Sends_reach_a_topic_that_was_recreated_with_fewer_partitions(int partitions)
    {
        await using TestCluster cluster = await StartAsync();
        await using BrokerClient admin = await cluster.ConnectAsync(Token);
        await using var client = BrokerClient.Create(cluster.ClientOptions);
        await using var producer = client.CreateProducer<string, string>(new() { Linger = TimeSpan.FromSeconds(1) });
        await cluster.CreateTopicAsync("t", 6, Token);
        await producer.SendAsync("t", "k", "old", Token);
        await admin.Admin.DeleteTopicAsync("t", Token);
        await cluster.CreateTopicAsync("t", partitions, Token);

        Task<RecordPosition>[] sends =
            [.. Enumerable.Range(0, 60).Select(n => producer.SendAsync("t", $"{n % 12}", $"{n}", Token))];
        Task pinned = producer.SendAsync(new("t", "k", "pinned") { Partition = 5 }, Token);

        RecordPosition[] written = await Task.WhenAll(sends);
        var gone = await Assert.ThrowsAsync<RequestException>(() => pinned);
        Assert.Equal((ErrorCode.UnknownTopicOrPartition, false), (gone.Code, gone.MayHaveBeenWritten));
        Assert.Equal(60, written.Distinct().Count());
        await using var control = admin.CreateProducer<string, string>();
        foreach (var ofKey in written.Index().GroupBy(each => each.Index % 12, each => each.Item))
        {
            RecordPosition later = await control.SendAsync("t", $"{ofKey.Key}", "", Token);
            Assert.All(ofKey, each => Assert.Equal(later.Partition, each.Partition));
            Assert.Equal(ofKey.OrderBy(each => each.Offset.Value), ofKey);
        }
    }

    [Fact]
    public async Task Records_that_wait_for_buffer_space_keep_their_order_in_a_recreated_topic()
    {
        await using TestCluster cluster = await StartAsync();
        await using BrokerClient admin = await cluster.ConnectAsync(Token), client = await cluster.ConnectAsync(Token);
        await using var producer =
            client.CreateProducer<string, string>(new() { BufferBytes = 65_536, BatchBytes = 4096 });
        for (int round = 0; round < 4; round++)
        {
            string topic = $"t{round}";
            await cluster.CreateTopicAsync(topic, 6, Token);
            await producer.SendAsync(topic, "k", "old", Token);
            await admin.Admin.DeleteTopicAsync(topic, Token);
            await cluster.CreateTopicAsync(topic, 1, Token);

            RecordPosition[] written = await Task.WhenAll(
                Enumerable.Range(0, 2000).Select(n => producer.SendAsync(topic, $"{n % 12}", new('x', 100), Token)));

            Assert.All(
                written.Index().GroupBy(each => each.Index % 12, each => each.Item.Offset.Value),
                ofKey => Assert.Equal(ofKey.Order(), ofKey));
        }
    }

    private static Task<TestCluster> StartAsync() =>
        TestCluster.StartAsync(new TestClusterOptions { Brokers = 1 }, Token);
}
