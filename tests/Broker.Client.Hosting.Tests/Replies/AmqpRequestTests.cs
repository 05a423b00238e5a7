using System.Text;
using System.Threading.Channels;
using Broker.Testing;
using Microsoft.Extensions.Hosting;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using Xunit;
using static Broker.Client.Hosting.Tests.Replies.Echo;
using Lite = global::Amqp;

namespace Broker.Client.Hosting.Tests.Replies;

[Trait("Tier", "Default")]
public sealed class AmqpRequestTests : IAsyncLifetime
{
    private const string DirectReplyTo = "amq.rabbitmq.reply-to";

    private readonly Echo _echo = new();
    private TestCluster _cluster = null!;

    public async ValueTask InitializeAsync() =>
        _cluster = await TestCluster.StartAsync(new TestClusterOptions { Amqp = true }, Token);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_handler_replies_to_every_kind_of_RabbitMQ_address(bool inVirtualHost)
    {
        await using TestScope scope = await _cluster.CreateScopeAsync(Token);
        using IHost host = await _echo.StartAsync(_cluster.ClientOptions, inVirtualHost ? scope.Name(Queue) : Queue);
        foreach (TestBroker broker in _cluster.Brokers)
        {
            await using IConnection connection =
                await ConnectAsync(inVirtualHost ? scope.AmqpUrl(broker.Id) : broker.AmqpUrl);
            IChannel channel = await connection.CreateChannelAsync(new(true, true), Token);
            string exclusive = await channel.QueueDeclareAsync(cancellationToken: Token);
            string durable = await channel.QueueDeclareAsync("replies:1", true, false, false, cancellationToken: Token);
            foreach (string address in new[] { DirectReplyTo, exclusive, durable })
            {
                ChannelReader<(string, IReadOnlyBasicProperties)> replies = await ConsumeAsync(channel, address);
                await PublishAsync(channel, Queue, "a", new() { ReplyTo = address, CorrelationId = "1" });
                (string body, IReadOnlyBasicProperties reply) = await NextAsync(replies);
                Assert.Equal(("A", "1"), (body, reply.CorrelationId));

                await PublishAsync(channel, Queue, "fail", new() { ReplyTo = address, CorrelationId = "2" });
                (body, reply) = await NextAsync(replies);
                Assert.Equal(("", "2"), (body, reply.CorrelationId));
                var error = (byte[])reply.Headers!["broker-reply-error"]!;
                Assert.EndsWith("no such product", Encoding.UTF8.GetString(error));
            }
        }
    }

    [Fact]
    public async Task A_request_without_a_reachable_address_is_finished_and_a_failed_one_is_a_dead_letter()
    {
        using IHost host = await _echo.StartAsync(_cluster.ClientOptions, retries: _ => false);
        await using IConnection connection = await ConnectAsync(_cluster[1].AmqpUrl);
        IChannel channel = await connection.CreateChannelAsync(new(true, true), Token);
        foreach (string? address in new[] { null, "amq.gen-gone", $"{DirectReplyTo}.2.gone", $"{DirectReplyTo}.9.a" })
            await PublishAsync(channel, Queue, "a", new() { ReplyTo = address });
        await PublishAsync(channel, Queue, "fail", new());

        await _cluster.WaitForEmptyQueueAsync(Queue, Token);

        await using BrokerClient client = await _cluster.ConnectAsync(Token);
        Assert.Equal(5, _echo.Seen.Count);
        Assert.Equal(1, (await client.Queues.DescribeUsageAsync(Queue, Token))!.DeadLetters);
        Assert.Empty(await LeftoversAsync(_cluster));
    }

    [Fact]
    public async Task A_RabbitMQ_server_replies_to_a_requester_in_any_virtual_host()
    {
        await using TestScope scope = await _cluster.CreateScopeAsync(Token);
        await using BrokerClient client = await _cluster.ConnectAsync(Token);
        await using var requester = client.CreateRequester<string, string>();
        (Uri, string)[] servers = [(_cluster[2].AmqpUrl, Queue), (scope.AmqpUrl(3), scope.Name(Queue))];
        foreach ((Uri url, string topic) in servers)
        {
            await using IConnection connection = await ConnectAsync(url);
            IChannel channel = await connection.CreateChannelAsync(new(true, true), Token);
            await channel.QueueDeclareAsync(Queue, true, false, false, cancellationToken: Token);
            var requests = await ConsumeAsync(channel, Queue);

            Task<string> reply = requester.RequestAsync(topic, "ping", Limit, Token);
            (string body, IReadOnlyBasicProperties request) = await NextAsync(requests);
            await PublishAsync(channel, request.ReplyTo!, "stray", new() { CorrelationId = "other" });
            await PublishAsync(channel, request.ReplyTo!, $"{body}!", new() { CorrelationId = request.CorrelationId });

            Assert.Equal("ping!", await reply);
        }
    }

    [Fact]
    public async Task AMQP_1_clients_are_requesters_and_servers()
    {
        using IHost host = await _echo.StartAsync(_cluster.ClientOptions);
        Lite.Connection connection = await Lite.Connection.Factory.CreateAsync(new($"{_cluster[2].AmqpUrl}"));
        Lite.Session session = new(connection);
        TaskCompletionSource<string> temporary = new();
        Lite.ReceiverLink replies = new(
            session, "replies", new Lite.Framing.Source { Dynamic = true },
            (_, attach) => temporary.SetResult(((Lite.Framing.Source)attach.Source).Address));
        await new Lite.SenderLink(session, "requests", Queue).SendAsync(
            new("a") { Properties = new() { MessageId = "7", ReplyTo = $"queue://{await temporary.Task}" } });
        Lite.Message reply = await replies.ReceiveAsync(Limit);
        Assert.Equal(("A", "7"), (Encoding.UTF8.GetString((byte[])reply.Body), reply.Properties.CorrelationId));

        await using BrokerClient client = await _cluster.ConnectAsync(Token);
        await client.Queues.CreateAsync("jms", token: Token);
        await using var requester = client.CreateRequester<string, string>();
        Task<string> result = requester.RequestAsync("jms", "ping", Limit, Token);
        Lite.Message request = await new Lite.ReceiverLink(session, "server", "jms").ReceiveAsync(Limit);
        await new Lite.SenderLink(session, "back", request.Properties.ReplyTo).SendAsync(
            new("pong") { Properties = new() { CorrelationId = request.Properties.MessageId } });
        Assert.Equal("pong", await result);
        await connection.CloseAsync();
    }

    private static Task<T> NextAsync<T>(ChannelReader<T> messages) =>
        messages.ReadAsync(Token).AsTask().WaitAsync(Limit, Token);

    private static Task<IConnection> ConnectAsync(Uri url) =>
        new ConnectionFactory { Uri = url }.CreateConnectionAsync(Token);

    private static ValueTask PublishAsync(IChannel channel, string queue, string body, BasicProperties properties) =>
        channel.BasicPublishAsync("", queue, mandatory: false, properties, Encoding.UTF8.GetBytes(body), Token);

    private static async Task<ChannelReader<(string, IReadOnlyBasicProperties)>> ConsumeAsync(
        IChannel channel, string queue)
    {
        var messages = Channel.CreateUnbounded<(string, IReadOnlyBasicProperties)>();
        AsyncEventingBasicConsumer consumer = new(channel);
        consumer.ReceivedAsync += (_, message) => messages.Writer
            .WriteAsync((Encoding.UTF8.GetString(message.Body.Span), message.BasicProperties), Token).AsTask();
        await channel.BasicConsumeAsync(queue, autoAck: true, consumer, Token);
        return messages.Reader;
    }
}
