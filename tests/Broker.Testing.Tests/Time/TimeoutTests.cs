using Broker.Client;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using Xunit;
using static Broker.Testing.Tests.Orders;

namespace Broker.Testing.Tests.Time;

public sealed class TimeoutTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task A_transaction_times_out()
    {
        await using TestCluster cluster = await StartAsync();
        await cluster.CreateTopicAsync(Topic, token: Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using Producer producer =
            client.CreateProducer(new() { TransactionalId = "t", TransactionTimeout = 10 * Minute });
        await producer.BeginTransactionAsync(Token);
        await SendAsync(producer, "a");

        await cluster.AdvanceAsync(5 * Minute, Token);
        Assert.Equal("Ongoing", $"{Assert.Single(await client.Transactions.ListAsync(Token)).State}");
        await cluster.AdvanceAsync(6 * Minute, Token);
        Assert.Equal("CompleteAbort", $"{Assert.Single(await client.Transactions.ListAsync(Token)).State}");
    }

    [Fact]
    public async Task Only_an_unused_queue_expires()
    {
        await using TestCluster cluster = await StartAsync(brokers: 3);
        await using BrokerClient client = await cluster.ConnectAsync(Token);

        // The test cluster does not know this client's consumers, like those of a stock client.
        await using var other = BrokerClient.Create(ClientOptions.For(cluster.BootstrapServers));
        foreach (string name in (string[])["used", "left", "idle"])
            await client.Queues.CreateAsync(name, new() { Partitions = 1, UnusedExpiry = 30 * Minute }, Token);
        await using var staying = await JoinAsync("used");
        await (await JoinAsync("left")).DisposeAsync();

        await cluster.AdvanceAsync(20 * Minute, Token);
        Assert.Equal(["idle", "left", "used"], await QueuesAsync());
        await cluster.AdvanceAsync(20 * Minute, Token);
        Assert.Equal(["used"], await QueuesAsync());

        async Task<IAsyncDisposable> JoinAsync(string queue)
        {
            await WriteAsync(cluster, "a", queue);
            var consumer = other.CreateQueueConsumer(new() { GroupId = queue });
            consumer.Subscribe(queue);
            (await consumer.ReadAsync(Token).FirstAsync(Token)).Accept();
            return consumer;
        }

        async Task<IEnumerable<string>> QueuesAsync() => (await client.Admin.ListTopicsAsync(Token))
            .Select(topic => topic.Name).Where(name => name.All(char.IsLetter)).Order();
    }

    [Fact]
    public async Task An_AMQP_consumer_times_out()
    {
        await using TestCluster cluster = await StartAsync();
        await using IConnection connection =
            await new ConnectionFactory { Uri = cluster[1].AmqpUrl }.CreateConnectionAsync(Token);
        await using IChannel channel = await connection.CreateChannelAsync(cancellationToken: Token);
        Dictionary<string, object?> timeout = new() { ["x-consumer-timeout"] = 600_000 };
        await channel.QueueDeclareAsync("jobs", true, false, false, timeout, cancellationToken: Token);
        TaskCompletionSource received = new(), closed = new();
        AsyncEventingBasicConsumer consumer = new(channel);
        consumer.ReceivedAsync += (_, _) => Task.FromResult(received.TrySetResult());
        channel.ChannelShutdownAsync += (_, _) => Task.FromResult(closed.TrySetResult());
        await channel.BasicConsumeAsync("jobs", autoAck: false, consumer, Token);
        await channel.BasicPublishAsync("", "jobs", "a"u8.ToArray(), Token);
        await received.Task.WaitAsync(Token);

        await cluster.AdvanceAsync(5 * Minute, Token);
        Assert.True(channel.IsOpen);
        await cluster.AdvanceAsync(6 * Minute, Token);
        await closed.Task.WaitAsync(cluster.Options.Timeout, Token);
    }

    private static Task<TestCluster> StartAsync(int brokers = 1) =>
        TestCluster.StartAsync(new TestClusterOptions { Brokers = brokers, Amqp = true }, Token);
}
