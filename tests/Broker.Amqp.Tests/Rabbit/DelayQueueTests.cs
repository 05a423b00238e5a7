using System.Text.Json;
using Amqp;
using Broker.Amqp.Rabbit;
using Broker.Client;
using Broker.Protocol.Admin.Exchanges;
using static Broker.Amqp.Tests.Rabbit.RawClient;

namespace Broker.Amqp.Tests.Rabbit;

/// <summary>As with RabbitMQ's plugin, a client cannot reach the waiting messages of a delayed exchange.</summary>
public sealed class DelayQueueTests(AmqpCluster cluster) : IClassFixture<AmqpCluster>
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_queue_cannot_be_read_purged_or_bound()
    {
        string queue = await DeclareAsync("read");
        (Method Method, object[] Fields)[] calls =
        [
            (Method.BasicGet, [NoBits]),
            (Method.BasicConsume, ["c", NoBits, new Table()]),
            (Method.QueuePurge, [NoBits]),
            (Method.QueueBind, ["amq.fanout", "", NoBits, new Table()]),
        ];
        foreach ((Method method, object[] fields) in calls)
        {
            using RawClient client = await ConnectAsync(cluster.PortOf(1));
            Reply refusal = await client.CallAsync(method, [Reserved, queue, .. fields]);
            Assert.Equal($"ChannelClose 404 {method}", $"{refusal}");
        }

        BindingDefinition toTopic = new("amq.fanout", "read.delayed", BindingDefinition.Topic);
        await Assert.ThrowsAnyAsync<RequestException>(() => cluster.Client.Exchanges.BindAsync(toTopic, token: Token));
    }

    [Fact]
    public async Task A_deletion_or_a_publish_by_name_finds_no_queue()
    {
        const byte Passive = 1, Mandatory = 1;
        string queue = await DeclareAsync("named");
        using RawClient client = await ConnectAsync(cluster.PortOf(1));
        await client.CallAsync(Method.ConfirmSelect, NoBits);

        await client.PublishAsync("", queue, [1], bits: Mandatory);
        Assert.Equal(Method.BasicReturn, (await client.ReadAsync()).Method);
        Assert.Equal(Method.BasicAck, (await client.ReadAsync()).Method);

        Reply deleted = await client.CallAsync(Method.QueueDelete, Reserved, queue, NoBits);
        Reply counted = await client.DeclareAsync(queue, Passive);
        Assert.Equal((Method.QueueDeleteOk, Method.QueueDeclareOk), (deleted.Method, counted.Method));
    }

    [Fact]
    public async Task Its_topic_is_no_address_in_AMQP_1_0()
    {
        await DeclareAsync("linked");
        Session session = await cluster.ConnectAsync();

        await Assert.ThrowsAsync<AmqpException>(
            () => new SenderLink(session, "out", "linked.delayed").SendAsync(new Message("a"), AmqpCluster.Limit));
        ReceiverLink receiver = new(session, "in", "linked.delayed");
        await AmqpCluster.UntilAsync(() => Task.FromResult(receiver.IsClosed));
        Assert.Equal("amqp:not-found", receiver.Error.Condition);
    }

    [Fact]
    public async Task Its_topic_refuses_a_Kafka_producer()
    {
        await DeclareAsync("direct");
        await using var producer = cluster.Client.CreateProducer<string, string>();

        var refusal = await Assert.ThrowsAnyAsync<Exception>(
            async () => await producer.SendAsync("direct.delayed", "k", "v", Token));

        Assert.Contains("Publish to the exchange", refusal.Message);
    }

    private async Task<string> DeclareAsync(string exchange)
    {
        Dictionary<string, JsonElement> arguments = new() { ["x-delayed-type"] = JsonElement.Parse("\"fanout\"") };
        await cluster.Client.Exchanges.DeclareAsync(
            new(exchange, "x-delayed-message", Arguments: arguments), token: Token);
        return $"amq.delayed.{exchange}";
    }
}
