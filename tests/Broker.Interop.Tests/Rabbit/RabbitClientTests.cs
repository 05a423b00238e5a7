using System.Text;
using System.Threading.Channels;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using MassTransit;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using Xunit;
using PublishException = RabbitMQ.Client.Exceptions.PublishException;

namespace Broker.Interop.Tests.Rabbit;

public sealed record OrderPlaced(int Number);

public sealed record PriceQuery(int Items);

public sealed record Price(int Cents);

/// <summary>RabbitMQ's clients and frameworks, with their default settings, against three broker processes.</summary>
public sealed class RabbitClientTests(RabbitClientTests.Brokers brokers) : IClassFixture<RabbitClientTests.Brokers>
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public Task Pika_routes_retries_transacts_and_replies()
    {
        Requires.Success("python3-pika", StockClients.Python, "-c", "import pika");
        string script = Path.Combine(Tree.Suite, "python", "rabbit_pika.py");
        return ChildProcess.RunAsync(StockClients.Python, [script, .. brokers.Urls[..2]], "", Limit);
    }

    [Fact]
    public Task Amqplib_shares_work_and_broadcasts()
    {
        string script = Path.Combine(Tree.Suite, "node", "amqplib.mjs");
        StockClients.RequireScript(script);
        return ChildProcess.RunAsync(StockClients.Node, [script, .. brokers.Urls[1..]], "", Limit);
    }

    [Fact]
    public async Task Celery_runs_tasks_chains_retries_and_remote_control()
    {
        using var celery = new CeleryApplication(brokers.Urls[..1]);
        await celery.RunClientAsync("calls", Limit);
    }

    [Fact]
    public async Task RabbitMQ_Client_confirms_returns_and_redelivers()
    {
        var factory = new ConnectionFactory { Uri = new(brokers.Urls[2]) };
        await using IConnection connection = await factory.CreateConnectionAsync(Token);
        await using IChannel channel = await connection.CreateChannelAsync(new(true, true), Token);
        await channel.QueueDeclareAsync("dotnet", true, false, false, cancellationToken: Token);
        await channel.QueueBindAsync("dotnet", "amq.direct", "key", cancellationToken: Token);
        await channel.BasicPublishAsync("amq.direct", "key", "one"u8.ToArray(), Token);
        PublishException returned = await Assert.ThrowsAnyAsync<PublishException>(
            async () => await channel.BasicPublishAsync("amq.direct", "other", true, "two"u8.ToArray(), Token));
        await using (IChannel abandoned = await connection.CreateChannelAsync(null, Token))
            Assert.NotNull(await abandoned.BasicGetAsync("dotnet", autoAck: false, Token));

        var received = Channel.CreateUnbounded<(string, bool)>();
        var consumer = new AsyncEventingBasicConsumer(channel);
        consumer.ReceivedAsync += async (_, delivery) => await received.Writer.WriteAsync(
            (Encoding.UTF8.GetString(delivery.Body.Span), delivery.Redelivered), Token);
        await channel.BasicConsumeAsync("dotnet", autoAck: true, consumer, Token);

        Assert.True(returned.IsReturn);
        Assert.Equal(("one", true), await received.Reader.ReadAsync(Token).AsTask().WaitAsync(Limit, Token));
    }

    [Fact]
    public async Task MassTransit_publishes_responds_and_moves_failures_to_the_error_queue()
    {
        TaskCompletionSource<int> billed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource<string?> failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        IBusControl service = Bus.Factory.CreateUsingRabbitMq(bus =>
        {
            bus.Host(new Uri(brokers.Urls[0]));
            bus.ReceiveEndpoint("billing", queue =>
            {
                queue.Handler<OrderPlaced>(order => Task.FromResult(billed.TrySetResult(order.Message.Number)));
                queue.Handler<PriceQuery>(query => query.RespondAsync(new Price(query.Message.Items * 5)));
            });
            bus.ReceiveEndpoint("shipping", queue => queue.Handler<OrderPlaced>(_ => throw new IOException("no van")));
            bus.ReceiveEndpoint("shipping_error", queue =>
            {
                queue.ConfigureConsumeTopology = false;
                queue.Handler<OrderPlaced>(order => Task.FromResult(
                    failed.TrySetResult(order.ReceiveContext.TransportHeaders.Get<string>("MT-Fault-Message"))));
            });
        });
        IBusControl shop = Bus.Factory.CreateUsingRabbitMq(bus => bus.Host(new Uri(brokers.Urls[1])));
        await Task.WhenAll(service.StartAsync(Token), shop.StartAsync(Token)).WaitAsync(Limit, Token);
        try
        {
            await shop.Publish(new OrderPlaced(7), Token);
            Response<Price> price = await shop.Request<PriceQuery, Price>(new PriceQuery(3), Token, Limit);

            Assert.Equal(15, price.Message.Cents);
            Assert.Equal(7, await billed.Task.WaitAsync(Limit, Token));
            Assert.Equal("no van", await failed.Task.WaitAsync(Limit, Token));
        }
        finally
        {
            await Task.WhenAll(service.StopAsync(Token), shop.StopAsync(Token));
        }
    }

    public sealed class Brokers : IAsyncLifetime
    {
        private readonly int[] _ports = FreePorts.Take(3);
        private ProcessCluster _cluster = null!;

        public string[] Urls => [.. _ports.Select(port => $"amqp://127.0.0.1:{port}")];

        public async ValueTask InitializeAsync() => _cluster = await ProcessCluster.StartAsync(
            configure: settings => settings["amqp.bind"] = $"127.0.0.1:{_ports[(int)settings["broker.id"]! - 1]}");

        public async ValueTask DisposeAsync()
        {
            await _cluster.DisposeAsync();
            Assert.All(_cluster.Brokers, broker => Assert.DoesNotContain("Failed to serve the AMQP", broker.Printed));
        }
    }
}
