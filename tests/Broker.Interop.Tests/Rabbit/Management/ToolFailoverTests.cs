using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using Broker.Chaos.Clusters;
using Broker.Client;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using MassTransit;
using RabbitMQ.Client;
using Xunit;
using Table = System.Collections.Generic.Dictionary<string, object?>;

namespace Broker.Interop.Tests.Rabbit.Management;

/// <summary>Programs that need a delayed exchange or the management API, while a queue's leader is killed.</summary>
[Trait("Tier", "Full")]
public sealed class ToolFailoverTests : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(20);

    private ProcessCluster _cluster = null!;
    private ManagedServer[] _servers = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => (_cluster, _servers) = await ManagedServer.StartClusterAsync();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task MassTransit_schedules_and_redelivers()
    {
        ConcurrentDictionary<int, bool> failed = [], handled = [];
        IBusControl bus = Bus.Factory.CreateUsingRabbitMq(rabbit =>
        {
            rabbit.Host(new Uri(_servers[0].UrlOf("/")), host => host.UseCluster(nodes =>
                Array.ForEach(_servers, server => nodes.Node($"127.0.0.1:{server.AmqpPort}"))));
            rabbit.UseDelayedMessageScheduler();
            rabbit.ReceiveEndpoint("orders", queue =>
            {
                queue.UseDelayedRedelivery(retry => retry.Intervals(Delay));
                queue.Handler<OrderPlaced>(order => order.Message.Number < 10 && order.GetRedeliveryCount() == 0
                    ? throw new IOException($"{failed[order.Message.Number] = true}")
                    : Task.FromResult(handled[order.Message.Number] = true));
            });
        });
        await bus.StartAsync(Token).WaitAsync(Limit, Token);
        try
        {
            IMessageScheduler scheduler = bus.CreateDelayedMessageScheduler();
            for (int i = 0; i < 10; i++)
            {
                await bus.Publish(new OrderPlaced(i), Token);
                await scheduler.ScheduleSend(new("queue:orders"), Delay, new OrderPlaced(10 + i), Token);
            }

            await using var client = BrokerClient.Create(ClientOptions.For(_cluster.Bootstrap));
            await UntilAsync("the delayed messages", async () => !handled.IsEmpty
                || (await client.Queues.DescribeAsync("orders_delay.delayed", Token)).Partitions.Sum(at => at.Backlog)
                    >= 20);
            Assert.Empty(handled);
            await KillLeaderAsync("orders_delay.delayed");

            await UntilAsync("every message", () => Task.FromResult(handled.Count == 20));
            Assert.Equal(10, failed.Count);
        }
        finally
        {
            await bus.StopAsync(Token);
        }
    }

    /// <summary>The calls of its transport 10, whose licence does not allow it as a dependency.</summary>
    [Fact]
    public async Task The_calls_of_NServiceBus_start_an_endpoint_and_delay_a_message()
    {
        await StartEndpointAsync(_servers[0]);
        await using (IConnection connection = await _servers[0].ConnectAsync("/"))
        {
            Assert.Equal("4.1.7"u8.ToArray(), connection.ServerProperties!["version"]);
            await using IChannel channel = await connection.CreateChannelAsync(new(true, true), Token);
            string fiveSeconds = string.Concat(Enumerable.Repeat("0.", 25)) + "1.0.1.Sales";
            await channel.BasicPublishAsync("nsb.v2.delay-level-02", fiveSeconds, true, "late"u8.ToArray(), Token);
        }

        ManagedServer survivor = await KillLeaderAsync("nsb.v2.delay-level-02");
        await StartEndpointAsync(survivor);

        await UntilAsync("it", async () => (int?)(await survivor.OkAsync("GET queues/%2F/Sales"))["messages"] >= 1);
        Assert.Equal(2, (await survivor.OkAsync("GET queues/%2F/Sales/bindings")).AsArray().Count);
        Assert.Single((await survivor.OkAsync("GET exchanges/%2F/Sales/bindings/destination")).AsArray());
        Assert.Equal(29, (int)(await survivor.OkAsync("GET queues/%2F/?page=1&page_size=500"))["total_count"]!);
    }

    [Fact]
    public async Task Rabbitmqadmin_and_the_call_of_Flower_manage_and_count()
    {
        Requires.Installed("need_rabbitmq");
        const string Queues = "-f tsv list queues name messages policy";
        string plugins = Requires.InRepository(".build/rabbitmq/lib/rabbitmq/plugins")!;
        string tool = Directory.GetFiles(plugins, "rabbitmqadmin", SearchOption.AllDirectories)[0];
        ManagedServer server = _servers[0];
        await RunAsync("declare vhost name=a/b");
        await RunAsync("declare exchange name=x type=topic");
        await RunAsync("declare queue name=celery durable=true");
        await RunAsync("declare binding source=x destination=celery routing_key=#");
        await RunAsync("""declare policy name=p pattern=^cel definition={"max-length":2}""");
        await using (IConnection connection = await server.ConnectAsync("/"))
        {
            await using IChannel channel = await connection.CreateChannelAsync(new(true, true), Token);
            for (int i = 0; i < 2; i++)
                await channel.BasicPublishAsync("x", "k", true, Encoding.UTF8.GetBytes($"{i}"), Token);
        }

        server = await KillLeaderAsync("celery");
        await UntilAsync("a count", async () => (await RunAsync(Queues)).Contains("celery\t2\tp"));
        Assert.Equal(2, (int)Assert.Single((await server.OkAsync("GET queues//")).AsArray())!["messages"]!);
        string file = Path.Combine(_cluster.DataOf(1), "..", "definitions.json");
        await RunAsync($"export {file}");
        await RunAsync("purge queue name=celery");
        await RunAsync("delete binding source=x destination_type=queue destination=celery properties_key=%23");
        await RunAsync("delete queue name=celery");
        await RunAsync("delete policy name=p");
        await RunAsync($"import {file}");

        Assert.Contains("celery\t0\tp", await RunAsync(Queues));
        Assert.Contains("x\tcelery", await RunAsync("-f tsv list bindings"));
        Assert.Contains("4.1.7", await RunAsync("show overview"));
        Assert.Equal(501, (await server.SendAsync("GET shovels")).Status);

        Task<string> RunAsync(string line) => ChildProcess.RunAsync(
            StockClients.Python, [tool, "-H", "127.0.0.1", "-P", server.Http.Split(':')[1], .. line.Split(' ')]);
    }

    private static Task UntilAsync(string what, Func<Task<bool>> holds) => Deadline.UntilAsync(what, Limit, holds);

    private static async Task StartEndpointAsync(ManagedServer server)
    {
        JsonNode overview = await server.OkAsync("GET overview");
        Assert.Equal(4, Version.Parse($"{overview["rabbitmq_version"]}").Major);
        Assert.False((bool)overview["disable_stats"]!);
        Assert.Contains(
            (await server.OkAsync("GET feature-flags")).AsArray(),
            flag => $"{flag!["name"]} {flag["state"]}" == "stream_queue enabled");
        await using IConnection connection = await server.ConnectAsync("/");
        await using IChannel channel = await connection.CreateChannelAsync(null, Token);
        await BuildDelaysAsync(channel);
        await channel.QueueDeclareAsync("Sales", true, false, false, new Table { ["x-queue-type"] = "quorum" });
        await channel.ExchangeDeclareAsync("Sales", "fanout", durable: true);
        await channel.QueueBindAsync("Sales", "Sales", "");
        await channel.ExchangeBindAsync("Sales", LevelOf(-1), "#.Sales");

        if ((int)(await server.OkAsync("GET queues/%2F/Sales"))["delivery_limit"]! != 100_000)
        {
            await server.OkAsync(
                "PUT policies/%2F/nsb.Sales.delivery-limit",
                "{'pattern':'^Sales$','apply-to':'quorum_queues','priority':0,'definition':{'delivery-limit':100000}}");
        }

        JsonNode queue = await server.OkAsync("GET queues/%2F/Sales");
        Assert.Equal(100_000, (int)queue["effective_policy_definition"]!["delivery-limit"]!);
        Assert.Equal(("quorum", "nsb.Sales.delivery-limit"), ($"{queue["type"]}", $"{queue["policy"]}"));
    }

    private static string LevelOf(int bit) => bit < 0 ? "nsb.v2.delay-delivery" : $"nsb.v2.delay-level-{bit:D2}";

    /// <summary>Each bit of a delay in seconds has a queue, which the routing key selects or skips.</summary>
    private static async Task BuildDelaysAsync(IChannel channel)
    {
        await channel.ExchangeDeclareAsync(LevelOf(-1), "topic", durable: true);
        for (int bit = 0; bit < 28; bit++)
        {
            string higher = string.Concat(Enumerable.Repeat("*.", 27 - bit));
            Table arguments = new()
            {
                ["x-queue-type"] = "quorum",
                ["x-dead-letter-strategy"] = "at-least-once",
                ["x-overflow"] = "reject-publish",
                ["x-message-ttl"] = 1000L << bit,
                ["x-dead-letter-exchange"] = LevelOf(bit - 1),
            };
            await channel.ExchangeDeclareAsync(LevelOf(bit), "topic", durable: true);
            await channel.QueueDeclareAsync(LevelOf(bit), true, false, false, arguments);
            await channel.QueueBindAsync(LevelOf(bit), LevelOf(bit), higher + "1.#");
            await channel.ExchangeBindAsync(LevelOf(bit - 1), LevelOf(bit), higher + "0.#");
        }
    }

    /// <returns>Another broker.</returns>
    private async Task<ManagedServer> KillLeaderAsync(string topic)
    {
        await using var client = BrokerClient.Create(ClientOptions.For(_cluster.Bootstrap));
        int leader = (await client.Admin.ListTopicsAsync(Token)).Single(each => each.Name == topic)
            .Partitions[0].Leader.Value;
        await _cluster.Broker(leader).KillAsync();
        return _servers[leader % 3];
    }
}
