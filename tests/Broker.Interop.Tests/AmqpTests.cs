using System.Text;
using System.Text.Json.Nodes;
using System.Transactions;
using Amqp;
using Broker.Client;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Broker.Model;
using Xunit;

namespace Broker.Interop.Tests;

/// <summary>Qpid Proton, rhea and AMQPNetLite against three broker processes.</summary>
public sealed class AmqpTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    // One test, because the cluster is most of the cost and the last scenario kills a broker.
    [Fact]
    [Trait("Tier", "Full")]
    public async Task Stock_AMQP_clients_work_on_any_broker_and_through_a_leader_kill()
    {
        int[] ports = FreePorts.Take(3);
        string[] urls = [.. ports.Select(port => $"amqp://127.0.0.1:{port}")];
        await using ProcessCluster cluster = await ProcessCluster.StartAsync(configure: settings =>
        {
            settings["amqp.bind"] = $"127.0.0.1:{ports[(int)settings["broker.id"]! - 1]}";

            // Proton's blocking API sends no heartbeats while another scenario runs.
            settings["amqp.idle.timeout.ms"] = 0;
        });
        await using BrokerClient client = await BrokerClient.ConnectAsync(ClientOptions.For(cluster.Bootstrap), Token);
        using var proton = new ScriptProcess(StockClients.Python, Path.Combine(Tree.Suite, "python", "qpid_proton.py"));
        using var rhea = new ScriptProcess(StockClients.Node, Path.Combine(Tree.Suite, "node", "rhea.mjs"));

        foreach (string scenario in (string[])["every_type", "outcomes", "browse", "request_reply"])
            await RunAsync(proton, scenario, urls, await CreateQueueAsync(client, scenario));
        await RunAsync(rhea, "prefetch", urls, await CreateQueueAsync(client, "prefetch"));
        await client.Admin.CreateTopicAsync("events", new TopicSettings { Partitions = 3 }, Token);
        await RunAsync(proton, "subscriptions", urls, "events");
        await RunAsync(rhea, "footer_and_selector", urls, "events");
        await ExchangeWithKafkaAsync(client, urls[1]);
        await TransactAsync(client, urls[2]);

        using var http = new HttpClient();
        string metrics = await http.GetStringAsync($"http://{cluster.Broker(2).Http}/metrics", Token);
        Assert.Matches("broker_amqp_messages_total{[^}]*result=\"accepted\"[^}]*} [1-9]", metrics);

        (int leader, List<string> queues) = await CreateQueuesWithOneLeaderAsync(client);
        string[] survivor = [urls[leader % 3]];
        await RunAsync(proton, "before_kill", survivor, queues[0]);
        await RunAsync(rhea, "before_kill", survivor, queues[1]);
        await StreamAsync(client, survivor[0], queues[2], cluster.Broker(leader).KillAsync);
        await RunAsync(proton, "after_kill", survivor, queues[0]);
        await RunAsync(rhea, "after_kill", survivor, queues[1]);
        Assert.All(cluster.Brokers, broker => Assert.DoesNotContain("Failed to serve the AMQP", broker.Printed));
    }

    private static async Task RunAsync(ScriptProcess script, string scenario, string[] urls, string name)
    {
        JsonNode result = await script.AskAsync(new JsonObject
        {
            ["verb"] = scenario,
            ["urls"] = new JsonArray([.. urls.Select(url => (JsonNode)url)]),
            ["name"] = name,
        });
        Assert.True(result["error"] is null, $"{scenario}: {result["error"]}");
    }

    private static async Task<string> CreateQueueAsync(BrokerClient client, string name)
    {
        await client.Queues.CreateAsync(name, new() { Partitions = 1 }, Token);
        return name;
    }

    private static async Task<(int Leader, List<string> Queues)> CreateQueuesWithOneLeaderAsync(BrokerClient client)
    {
        List<(int Leader, string Name)> all = [];
        while (true)
        {
            string name = await CreateQueueAsync(client, $"failover-{all.Count}");
            int leader = (await client.Admin.DescribeTopicAsync(name, Token)).Partitions[0].Leader.Value;
            all.Add((leader, name));
            if (leader > 0 && all.FindAll(each => each.Leader == leader) is { Count: 3 } same)
                return (leader, same.ConvertAll(each => each.Name));
        }
    }

    private static async Task<Session> OpenAsync(string url) =>
        new(await Connection.Factory.CreateAsync(new Address(url)));

    private static async Task<List<(string Value, string Headers)>> ReadAsync(BrokerClient client, string topic)
    {
        TopicPartition[] partitions = [new(topic, 0)];
        await using var consumer = client.CreateConsumer<byte[], string>(new() { Isolation = Isolation.ReadCommitted });
        await consumer.AssignAsync(partitions, Token);
        var ends = await client.Partitions.ListOffsetsAsync(partitions, StartPosition.Latest, token: Token);
        List<(string, string)> records = [];
        await foreach (var record in consumer.ReadUntilAsync(ends, Token))
        {
            records.Add((record.Value!, string.Join(' ', record.Headers.SkipLast(1)
                .Select(header => $"{header.Key}={Encoding.UTF8.GetString(header.Value!)}"))));
        }

        return records;
    }

    private static async Task ExchangeWithKafkaAsync(BrokerClient client, string url)
    {
        await client.Admin.CreateTopicAsync("orders", new TopicSettings { Partitions = 1 }, Token);
        Session session = await OpenAsync(url);
        var order = new Message("two pizzas") { ApplicationProperties = new() { ["price"] = 18 } };
        await new SenderLink(session, "orders", "orders").SendAsync(order, Limit);
        Assert.Equal([("two pizzas", "price=18")], await ReadAsync(client, "orders"));

        await using Producer producer = client.CreateProducer();
        await producer.SendAsync(
            new ProducerRecord
            {
                Topic = await CreateQueueAsync(client, "deliveries"),
                Value = "on its way"u8.ToArray(),
                Headers = [new("driver", "bob"u8.ToArray())],
            },
            Token);
        Message message = await new ReceiverLink(session, "deliveries", "deliveries").ReceiveAsync(Limit);
        Assert.Equal("on its way"u8.ToArray(), message.Body);
        Assert.Equal("bob", message.ApplicationProperties["driver"]);
        await session.Connection.CloseAsync(Limit, null);
    }

    private static async Task TransactAsync(BrokerClient client, string url)
    {
        await client.Admin.CreateTopicAsync("results", new TopicSettings { Partitions = 1 }, Token);
        string queue = await CreateQueueAsync(client, "transacted");
        Session session = await OpenAsync(url);
        await new SenderLink(session, "jobs", queue).SendAsync(new Message("job"), Limit);
        var receiver = new ReceiverLink(session, "worker", queue);
        var results = new SenderLink(session, "results", "results");
        Message job = await receiver.ReceiveAsync(Limit);

        foreach (bool commits in (bool[])[false, true])
        {
            await Task.Run(
                () =>
                {
                    using var scope = new TransactionScope(TransactionScopeOption.Required, Limit);
                    results.Send(new Message(commits ? "committed" : "rolled back"), Limit);
                    if (!commits)
                        return;
                    receiver.Accept(job);
                    scope.Complete();
                },
                Token);
        }

        await Deadline.UntilAsync("the commit's markers", Limit, async () =>
            (await client.Queues.ListOffsetsAsync(queue, Token))[0].Backlog == 0
            && (await ReadAsync(client, "results")).Count > 0);
        Assert.Equal(["committed"], (await ReadAsync(client, "results")).Select(each => each.Value));
        await session.Connection.CloseAsync(Limit, null);
    }

    /// <summary>Kills the leader while sends are in flight. The log must have each message once, in order.</summary>
    private static async Task StreamAsync(BrokerClient client, string url, string queue, Func<Task> kill)
    {
        const int Count = 3000;
        Session session = await OpenAsync(url);
        var sender = new SenderLink(session, "sender", queue);
        var receiver = new ReceiverLink(session, "receiver", queue);
        string[] bodies = [.. Enumerable.Range(0, Count).Select(n => $"{n}")];
        Task[] sends = [.. bodies.Select(body => sender.SendAsync(new Message(body), Limit))];
        await sends[10];
        Message held = await receiver.ReceiveAsync(Limit);
        await kill();
        await Task.WhenAll(sends);
        Assert.Equal(bodies, (await ReadAsync(client, queue)).Select(each => each.Value));

        receiver.Accept(held);
        for (HashSet<object> seen = [held.Body]; seen.Count < Count;)
        {
            Message message = await receiver.ReceiveAsync(Limit);
            Assert.NotNull(message);
            seen.Add(message.Body);
            receiver.Accept(message);
        }

        await session.Connection.CloseAsync(Limit, null);
    }
}
