using System.Collections.Concurrent;
using Broker.Chaos.Clusters;
using Broker.Chaos.Network;
using Broker.Client;
using Broker.Interop.Tests.Links;
using Broker.Model;
using MassTransit;
using MassTransit.Logging;
using MassTransit.RabbitMqTransport;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Xunit;
using IConnection = RabbitMQ.Client.IConnection;

namespace Broker.Interop.Tests.Rabbit;

/// <summary>A Celery and a MassTransit application keep sending and working while brokers fail.</summary>
[Trait("Tier", "Full")]
public sealed class RabbitFailoverTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan PublishTimeout = TimeSpan.FromSeconds(15);

    private readonly ConcurrentBag<int> _confirmed = [];
    private readonly ConcurrentBag<int> _handled = [];
    private readonly ConcurrentBag<IConnection> _killedConnections = [];
    private string _ledger = "";

    /// <summary>The connection of the latest delivery. The bus also publishes on it.</summary>
    private volatile IConnection? _connection;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string StopFile => _ledger + ".stop";

    private string[] ConfirmedTasks => Lines(_ledger + ".confirmed");

    [Fact]
    public Task No_confirmed_message_is_lost_in_a_leader_kill_an_isolation_or_a_rolling_restart()
    {
        CeleryApplication.Require();
        return Sandboxed.RunAsync(RunAsync);
    }

    private static string[] Lines(string path) => File.Exists(path) ? File.ReadAllLines(path) : [];

    private static async Task<Node> LeaderAsync(NodeCluster cluster, string queue)
    {
        await using var client = BrokerClient.Create(cluster.Connection);
        Node? leader = null;
        await Deadline.UntilAsync($"a leader of {queue}", Limit, async () =>
        {
            TopicDescription topic = (await client.Admin.ListTopicsAsync(Token)).Single(each => each.Name == queue);
            leader = cluster.Nodes.FirstOrDefault(node => new BrokerId(node.Id) == topic.Partitions[0].Leader);
            return leader is not null;
        });
        return leader!;
    }

    private async Task RunAsync(string folder)
    {
        _ledger = Path.Combine(folder, "tasks");
        NamespaceNetwork network = await NamespaceNetwork.CreateAsync(3);
        await using var cluster = new NodeCluster(folder, 3, network, [Tree.Executable]);
        List<HostAndPort> addresses = [.. cluster.EnableAmqp()];
        await cluster.StartAsync(Token);
        using var celery = new CeleryApplication(addresses.Select(address => $"amqp://{address}"), _ledger);

        // The file stays open until the sandbox exits, because the bus still logs after a failure.
        var log = new StreamWriter(Path.Combine(folder, "masstransit.log")) { AutoFlush = true };
        LogContext.ConfigureCurrentLogContext(new TextWriterLoggerFactory(
            TextWriter.Synchronized(log),
            new OptionsWrapper<TextWriterLoggerOptions>(new() { LogLevel = LogLevel.Debug })));
        IBusControl bus = Bus.Factory.CreateUsingRabbitMq(rabbit =>
        {
            rabbit.Host(
                new Uri($"amqp://{addresses[0]}"),
                host => host.UseCluster(nodes => addresses.ForEach(address => nodes.Node($"{address}"))));
            rabbit.ReceiveEndpoint("orders", queue => queue.Handler<OrderPlaced>(async order =>
            {
                _connection = order.GetPayload<ConnectionContext>().Connection;

                // Some messages are then unacknowledged at each fault.
                await Task.Delay(200, order.CancellationToken);
                _handled.Add(order.Message.Number);
            }));
        });
        await bus.StartAsync(Token).WaitAsync(Limit, Token);
        Task senders = Task.WhenAll(celery.RunClientAsync(StopFile, 10 * Limit), PublishAsync(bus));
        try
        {
            await InjectFaultsAsync(cluster, addresses, new LinkFilter(network));
        }
        finally
        {
            await File.WriteAllTextAsync(StopFile, "", Token);
        }

        await senders;
        await AssertHandledAsync("at the end");
        await bus.StopAsync(Token);
        cluster.ThrowIfAnyExited();
    }

    private async Task InjectFaultsAsync(NodeCluster cluster, List<HostAndPort> addresses, LinkFilter filter)
    {
        await AssertProgressAsync("before any fault");

        // Both applications start on the first broker.
        await filter.BreakAsync(LinkFault.Drop, [new(1, 2), new(1, 3), new(2, 1), new(3, 1)]);
        await AssertProgressAsync("while broker 1 is isolated");
        await filter.AssertBrokenAsync();
        await filter.HealAsync();
        await cluster.WaitReadyAsync(cluster[1], Token);
        foreach (string queue in (string[])["celery", "orders"])
        {
            Node leader = await LeaderAsync(cluster, queue);
            if (_connection is { } connection && connection.Endpoint.HostName == addresses[leader.Id - 1].Host)
                _killedConnections.Add(connection);
            await leader.KillAsync();
            await AssertProgressAsync($"after the leader of {queue} was killed");
            await leader.StartAsync();
            await cluster.WaitReadyAsync(leader, Token);
        }

        foreach (Node node in cluster.Nodes)
        {
            await node.StopAsync();
            await node.StartAsync();
            await cluster.WaitReadyAsync(node, Token);
            await AssertProgressAsync($"after broker {node.Id} restarted");
        }
    }

    private async Task PublishAsync(IBus bus)
    {
        for (int number = 0; !File.Exists(StopFile); number++)
        {
            if (await Record.ExceptionAsync(() => PublishAsync(bus, number)) is { } failure)
                LogContext.Warning?.Log(failure, "Order {Number} failed", number);
            else
                _confirmed.Add(number);
            await Task.Delay(50, Token);
        }
    }

    /// <summary>
    /// RabbitMQ.Client 7.2.2 never fails the pending confirms of a channel that MassTransit disposes during its
    /// shutdown, and a killed broker cannot answer them. Only such a call is cancelled and retried: a running broker
    /// that omits a confirm must still fail the test.
    /// </summary>
    private async Task PublishAsync(IBus bus, int number)
    {
        IConnection? connection = _connection;
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(Token);
        Task publish = bus.Publish(new OrderPlaced(number), cancellation.Token);
        while (await Task.WhenAny(publish, Task.Delay(PublishTimeout, Token)) != publish)
        {
            Token.ThrowIfCancellationRequested();
            TestContext.Current.TestOutputHelper?.WriteLine(
                $"order {number} is unconfirmed on {connection}: {connection?.CloseReason?.ReplyText ?? "open"}");
            if (!cancellation.IsCancellationRequested && _killedConnections.Contains(connection))
            {
                await cancellation.CancelAsync();
                if (await Record.ExceptionAsync(() => publish) is not null)
                    publish = bus.Publish(new OrderPlaced(number), Token);
            }
        }

        await publish;
    }

    private async Task AssertProgressAsync(string when)
    {
        (int orders, int tasks) = (_confirmed.Count + 20, ConfirmedTasks.Length + 20);
        await UntilAsync($"MassTransit's confirms {when}", () => _confirmed.Count >= orders);
        await UntilAsync($"Celery's confirms {when}", () => ConfirmedTasks.Length >= tasks);
        await AssertHandledAsync(when);
    }

    private async Task AssertHandledAsync(string when)
    {
        (int[] orders, string[] tasks) = (_confirmed.ToArray(), ConfirmedTasks);
        await UntilAsync($"every confirmed order {when}", () => !orders.Except(_handled).Any());
        await UntilAsync($"every confirmed task {when}", () => !tasks.Except(Lines(_ledger)).Any());
        TestContext.Current.TestOutputHelper!.WriteLine($"{when}: {orders.Length} orders, {tasks.Length} tasks");
    }

    private static Task UntilAsync(string what, Func<bool> holds) =>
        Deadline.UntilAsync(what, Limit, () => Task.FromResult(holds()));
}
