using System.Diagnostics;
using System.Text;
using Broker.Chaos.Clusters;
using Broker.Chaos.Network;
using Broker.Client;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Links;
using Broker.Model;
using Xunit;

namespace Broker.Interop.Tests.Sites;

/// <summary>Stock clients and the SDK list both sites, log in, and are never restarted.</summary>
[Trait("Tier", "Full")]
public sealed class SiteClientTests
{
    private const int Switches = 10;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private readonly List<ConsumedRecord> _rescued = [];
    private string _ledger = "";
    private Task _pika = Task.CompletedTask;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public Task Ten_switches_and_a_failover_lose_only_what_is_rescued()
    {
        Requires.Success("python3-pika", StockClients.Python, "-c", "import pika");
        return Sandboxed.RunAsync(RunAsync);
    }

    private static async Task<string[]> ReadAsync(ClientOptions connection, string topic)
    {
        await using BrokerClient client = BrokerClient.Create(connection);
        TopicPartition[] all =
            [.. Enumerable.Range(0, SiteClients.Partitions).Select(at => new TopicPartition(topic, at))];
        var ends = await client.Partitions.ListOffsetsAsync(all, StartPosition.Latest, Isolation.ReadCommitted, Token);
        await using var consumer = client.CreateConsumer<string, string>(new() { Isolation = Isolation.ReadCommitted });
        await consumer.AssignAsync(all.ToDictionary(each => each, _ => StartPosition.Earliest), Token);
        return await consumer.ReadUntilAsync(ends, Token).Select(record => $"{record.Value}").ToArrayAsync(Token);
    }

    private async Task RunAsync(string folder)
    {
        _ledger = Path.Combine(folder, "pika");
        await using INetwork network = await ProxyNetwork.CreateAsync(6);
        await using var cluster =
            new NodeCluster(folder, 3, network, [Tree.Executable], isSecure: true, sites: 2, reusesIds: true);
        var sites = new SitePair(cluster, folder) { OnLoss = _rescued.AddRange };
        IReadOnlyList<HostAndPort> amqp = cluster.EnableAmqp();
        await cluster.BootstrapAsync(Token);
        await sites.StartStandbysAsync(Token);
        ClientOptions connection = cluster.Connection;
        await using var clients = new SiteClients(connection);
        await clients.StartAsync();
        string urls = string.Join(',', amqp.Select(at => $"amqps://chaos:{connection.Sasl!.Password}@{at}"));
        string script = Path.Combine(Tree.Suite, "python", "reconnecting_pika.py");
        _pika = ChildProcess.RunAsync(
            StockClients.Python, [script, urls, connection.Tls!.CaFile!, _ledger], "", 10 * Limit);

        await ProgressAsync(clients, "the start");
        for (int number = 1; number <= Switches; number++)
        {
            await sites.SwitchAsync();
            await ProgressAsync(clients, $"switch {number}");
            await sites.StartStandbysAsync(Token);
        }

        clients.ExpectsLoss = true;
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        await sites.FailOverAsync();
        await ProgressAsync(clients, "the failover");
        await sites.RescueAsync();
        await File.WriteAllTextAsync($"{_ledger}.pause", "", Token);
        await clients.StopWritingAsync();

        await VerifyAsync(connection, clients);
        await File.WriteAllTextAsync($"{_ledger}.stop", "", Token);
        await _pika;
        cluster.ThrowIfAnyExited();
    }

    private async Task VerifyAsync(ClientOptions connection, SiteClients clients)
    {
        string[] events = await ReadAsync(connection, "events");
        Assert.Equal(events.Length, events.Distinct().Count());
        Assert.Empty(clients.Acknowledged["events"].Except(events).Except(Rescued("events")));

        string[] ledger = await ReadAsync(connection, "ledger");
        Assert.All(
            ledger.Concat(Rescued("ledger")).CountBy(value => value),
            each => Assert.Equal(SiteClients.Partitions, each.Value));
        Assert.Empty(clients.Acknowledged["ledger"].Except(ledger).Except(Rescued("ledger")));

        await UntilAsync(clients, "every event", () => !events.Except(clients.Received["events"]).Any());
        await UntilAsync(clients, "every job", () =>
            !clients.Acknowledged["jobs"].Except(clients.Received["jobs"]).Except(Rescued("jobs")).Any());
        await UntilAsync(clients, "every message", () =>
            !Lines("confirmed").Except(Lines("handled")).Except(Rescued("work")).Any());
        TestContext.Current.TestOutputHelper!.WriteLine($"{events.Length} events; {_rescued.Count} records rescued");
    }

    private async Task ProgressAsync(SiteClients clients, string after)
    {
        long began = Stopwatch.GetTimestamp();
        (string Name, Func<int> Count)[] all =
        [
            .. clients.Acknowledged.Select(each => ($"writing {each.Key}", new Func<int>(() => each.Value.Count))),
            .. clients.Received.Select(each => ($"reading {each.Key}", new Func<int>(() => each.Value.Count))),
            ("pika's confirms", () => Lines("confirmed").Length),
            ("pika's deliveries", () => Lines("handled").Length),
        ];
        string[] times = await Task.WhenAll(all.Select(async each =>
        {
            int wanted = each.Count() + 10;
            await UntilAsync(clients, $"{each.Name} after {after}", () => each.Count() >= wanted);
            return $"{each.Name} {Stopwatch.GetElapsedTime(began).TotalSeconds:0.0} s";
        }));
        TestContext.Current.TestOutputHelper!.WriteLine($"after {after}: {string.Join(", ", times)}");
    }

    private Task UntilAsync(SiteClients clients, string what, Func<bool> holds) =>
        Deadline.UntilAsync(what, Limit, async () =>
        {
            await Task.WhenAll(clients.Failure, _pika.IsFaulted ? _pika : Task.CompletedTask);
            return holds();
        });

    private IEnumerable<string> Rescued(string topic) =>
        _rescued.Where(each => each.Partition.Topic == topic).Select(each => Encoding.UTF8.GetString(each.Value!));

    private string[] Lines(string name) =>
        File.Exists($"{_ledger}.{name}") ? File.ReadAllLines($"{_ledger}.{name}") : [];
}
