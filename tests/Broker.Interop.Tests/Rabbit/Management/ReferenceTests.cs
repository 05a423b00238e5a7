using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using Broker.Amqp.Tests.Rabbit;
using Broker.Chaos.Clusters;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using Xunit;

namespace Broker.Interop.Tests.Rabbit.Management;

/// <summary>Compares the policies and the management API with RabbitMQ 4.2, and moves from it.</summary>
[Trait("Tier", "Full")]
public sealed class ReferenceTests(ReferenceTests.Servers servers) : IClassFixture<ReferenceTests.Servers>
{
    private const int Backlog = 20_000;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 20)];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Random_calls_get_the_responses_of_RabbitMQ(int seed)
    {
        RandomManagement theirs = new(seed, await servers.RabbitAsync()), ours = new(seed, servers.Brokers[seed % 3]);

        await theirs.RunAsync(steps: 60);
        Exception? failure = await Record.ExceptionAsync(() => ours.RunAsync(steps: 60));

        int same = theirs.Transcript.Zip(ours.Transcript).TakeWhile(pair => pair.First == pair.Second).Count();
        Assert.True(failure is null && same == theirs.Transcript.Count, $"""
            RabbitMQ: {theirs.Transcript.ElementAtOrDefault(same)}
            Broker:   {ours.Transcript.ElementAtOrDefault(same)} {failure?.Message}
            {string.Join('\n', theirs.Transcript[..same].Where(line => !line.StartsWith('G')))}
            """);
    }

    [Fact]
    public async Task A_backlog_moves_with_its_policies_properties_and_order_through_a_kill_of_the_command()
    {
        ManagedServer rabbit = await servers.RabbitAsync(), target = servers.Brokers[0];
        await FillAsync(rabbit);
        string definitions = (await rabbit.OkAsync("GET definitions/shop")).ToJsonString();
        string bootstrap = servers.Cluster.Bootstrap;
        await ChildProcess.RunAsync(Tree.Executable, ["apply", "-", "--yes", "-b", bootstrap], definitions);
        await target.OkAsync("PUT policies/shop/d", "{'pattern':'^pol','definition':{'deduplication-window':600000}}");
        string[] move =
        [
            "migrate", "messages", "--from", rabbit.UrlOf("shop"), "--from-api", $"http://{rabbit.Http}",
            "-b", bootstrap,
            .. JsonNode.Parse(definitions)!["queues"]!.AsArray().Select(each => $"--accept-data-loss={each!["name"]}"),
        ];

        await using IConnection source = await rabbit.ConnectAsync("shop");
        await using IChannel watch = await source.CreateChannelAsync(null, Token);
        using (var first = Process.Start(Tree.Executable, [.. move, "--follow", "--queue", "orders"]))
        {
            // RabbitMQ delivers more than the command's prefetch only after it has applied an acknowledgement.
            await Deadline.UntilAsync(
                "an acknowledgement", Limit, async () => await watch.MessageCountAsync("orders") < Backlog - 2500);
            first.Kill();
            await first.WaitForExitAsync(Token);
        }

        await Deadline.UntilAsync("its end", Limit, async () => await watch.ConsumerCountAsync("orders", Token) == 0);
        JsonNode report = JsonNode.Parse(await ChildProcess.RunAsync(Tree.Executable, [.. move, "--format", "json"]))!;

        Assert.All(report.AsArray(), queue => Assert.Equal(0, (int)queue!["remaining"]!));
        Assert.InRange((int)report.AsArray().Single(at => $"{at!["queue"]}" == "orders")!["moved"]!, 1, Backlog - 1);
        await using IConnection connection = await target.ConnectAsync("shop");
        await using IChannel channel = await connection.CreateChannelAsync(null, Token);
        Assert.Equal(100u, await channel.MessageCountAsync("polled", Token));
        BasicGetResult large = (await channel.BasicGetAsync("files", autoAck: false, Token))!;
        Assert.Equal(("events", "file.new", 5 << 20), (large.Exchange, large.RoutingKey, large.Body.Length));
        Assert.Equal(("id", 7L), (large.BasicProperties.CorrelationId, large.BasicProperties.Headers!["n"]));
        await channel.BasicRejectAsync(large.DeliveryTag, requeue: false, Token);
        await Deadline.UntilAsync("a dead letter", Limit, async () => await channel.MessageCountAsync("parked") == 1);
        Assert.Equal(Enumerable.Range(0, Backlog).Select(each => $"{each}"), (await ReadAllAsync(channel)).Distinct());
    }

    private static async Task FillAsync(ManagedServer rabbit)
    {
        await rabbit.OkAsync("PUT vhosts/shop");
        await rabbit.OkAsync("PUT exchanges/shop/events", "{'type':'topic','durable':true}");
        await rabbit.OkAsync("PUT exchanges/shop/shards", "{'type':'x-consistent-hash','durable':true}");
        await rabbit.OkAsync("PUT queues/shop/orders", "{'durable':true,'arguments':{'x-queue-type':'quorum'}}");
        await rabbit.OkAsync("PUT queues/shop/files", "{'durable':true}");
        await rabbit.OkAsync("PUT queues/shop/polled", "{'durable':true,'auto_delete':true}");
        await rabbit.OkAsync("PUT queues/shop/parked", "{'durable':true}");
        await rabbit.OkAsync("POST bindings/shop/e/events/q/files", "{'routing_key':'file.*'}");
        await rabbit.OkAsync("POST bindings/shop/e/shards/q/parked", "{'routing_key':'1'}");
        await rabbit.OkAsync("PUT policies/shop/p", "{'pattern':'^f','definition':{'dead-letter-exchange':'shards'}}");
        await using IConnection connection = await rabbit.ConnectAsync("shop");
        await using IChannel channel = await connection.CreateChannelAsync(null, Token);
        Dictionary<string, object?> headers = new() { ["n"] = 7L };
        BasicProperties properties = new() { CorrelationId = "id", Headers = headers };
        await channel.BasicPublishAsync("events", "file.new", false, properties, new byte[5 << 20], Token);
        for (int i = 0; i < 100; i++)
            await channel.BasicPublishAsync("", "polled", false, new BasicProperties { MessageId = "same" }, default);
        for (int i = 0; i < Backlog; i++)
            await channel.BasicPublishAsync("", "orders", Encoding.UTF8.GetBytes($"{i}"), Token);
        await Deadline.UntilAsync("orders", Limit, async () => await channel.MessageCountAsync("orders") == Backlog);
    }

    private static async Task<List<string>> ReadAllAsync(IChannel channel)
    {
        (List<string> bodies, uint count) = ([], await channel.MessageCountAsync("orders", Token));
        AsyncEventingBasicConsumer consumer = new(channel);
        consumer.ReceivedAsync += (_, message) =>
        {
            bodies.Add(Encoding.UTF8.GetString(message.Body.Span));
            return Task.CompletedTask;
        };
        await channel.BasicConsumeAsync("orders", autoAck: true, consumer, Token);
        await Deadline.UntilAsync("all messages", Limit, () => Task.FromResult(bodies.Count >= count));
        return bodies;
    }

    public sealed class Servers : IAsyncLifetime
    {
        private readonly RabbitServer _rabbit = new() { HasPlugins = true };

        internal ProcessCluster Cluster { get; private set; } = null!;

        internal ManagedServer[] Brokers { get; private set; } = [];

        public async ValueTask InitializeAsync() => (Cluster, Brokers) = await ManagedServer.StartClusterAsync();

        public async ValueTask DisposeAsync()
        {
            _rabbit.Dispose();
            await Cluster.DisposeAsync();
        }

        internal async Task<ManagedServer> RabbitAsync() =>
            new(await _rabbit.GetPortAsync(), $"127.0.0.1:{_rabbit.ManagementPort}");
    }
}
