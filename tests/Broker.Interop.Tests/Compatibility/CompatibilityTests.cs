using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Xunit;

namespace Broker.Interop.Tests.Compatibility;

/// <summary>
/// Every stock client does all that it can do, and docs/reference/compatibility.md says so. All clients are at work at
/// the same time; with <c>WRITE_COMPATIBILITY=1</c> (scripts/compatibility) the page is written instead of compared.
/// </summary>
public sealed class CompatibilityTests(SharedCluster cluster)
{
    private const string WritesPage = "WRITE_COMPATIBILITY";
    private const int ComplaintsShown = 20;

    /// <summary>Most of a trial is waiting for a group.</summary>
    private const int AtOnce = 3;

    /// <summary>Members that wait for the death of a broker take processor time from those that come to work.</summary>
    private const int ClientsInRound = 2;

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    [Fact]
    public void The_page_says_what_is_tried()
    {
        string table = CompatibilityPage.Render(Capabilities.All);
        if (Environment.GetEnvironmentVariable(WritesPage) == "1")
            CompatibilityPage.Write(table);
        Assert.Equal(table, CompatibilityPage.Read());
    }

    [Fact]
    public async Task Every_client_does_all_that_it_can()
    {
        StockClients.RequireAll();
        string?[][] failures = await Task.WhenAll(Capabilities.Clients.Select(async client =>
        {
            var found = new List<string?>();
            await Parallel.ForEachAsync(
                Capabilities.Calm.Where(capability => Capabilities.Can(client, capability)),
                new ParallelOptions { MaxDegreeOfParallelism = AtOnce },
                async (capability, _) =>
                {
                    var trial = new Trial(cluster.Bootstrap, client, cluster.NewName("trial"));
                    string? failure = await TryAsync(trial, capability);
                    lock (found)
                        found.Add(failure);
                });
            return found.ToArray();
        }));

        Report(failures.SelectMany(each => each), cluster.Running);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Every_client_does_it_also_while_a_broker_dies()
    {
        StockClients.RequireAll();
        await using ProcessCluster mortal = await ProcessCluster.StartAsync(configure: broker =>
        {
            // A member that leaves while nobody coordinates is missed only when its time is over.
            broker["group.initial.rebalance.delay.ms"] = 300;
            broker["group.consumer.session.timeout.ms"] = 6000;
            broker["group.consumer.heartbeat.interval.ms"] = 500;
        });
        await CoordinateAsync(mortal.Bootstrap);
        var failures = new List<string?>();
        foreach ((int round, string[] clients) in Capabilities.Clients.Chunk(ClientsInRound).Index())
        {
            int leader = await new ConfluentClient(mortal.Bootstrap).ControllerAsync();
            failures.AddRange(await LoseBrokerAsync(
                mortal, leader, $"mortal-{round}", Cells(clients, Capabilities.All)));
        }

        // While the metadata are led, the dead are missed at once.
        int other = 1 + (await new ConfluentClient(mortal.Bootstrap).ControllerAsync() % mortal.Brokers.Count);
        failures.AddRange(await LoseBrokerAsync(
            mortal, other, "coordinated", Cells(Capabilities.Clients, [.. GroupTrials.All, .. MortalTrials.All])));
        Report(failures, mortal);
    }

    private static (string Client, Capability Capability)[] Cells(
        IEnumerable<string> clients, IEnumerable<Capability> capabilities) =>
    [
        .. from client in clients
           from capability in capabilities
           where Capabilities.CanWithoutBroker(client, capability)
           select (client, capability),
    ];

    /// <summary>The one that dies leads a third of all; it is back when this ends.</summary>
    private static async Task<string?[]> LoseBrokerAsync(
        ProcessCluster mortal, int broker, string name, (string Client, Capability Capability)[] cells)
    {
        var witness = new ConfluentClient(mortal.Bootstrap);
        BrokerProcess victim = mortal.Broker(broker);
        HashSet<int> groups = await LedByAsync(victim, Coordinators.OfGroups, witness);
        HashSet<int> transactions = await LedByAsync(victim, Coordinators.OfTransactions, witness);
        var blow = new Blow(victim.Id, cells.Length);
        Task<string?>[] trials =
        [
            .. cells.Select(async (cell, i) =>
            {
                await blow.BeginAsync();
                string id = IdOf($"{name}-{i}", groups, transactions);
                return await TryAsync(new Trial(mortal.Bootstrap, cell.Client, id, blow), cell.Capability);
            }),
        ];

        await blow.AllAtWork;
        await victim.KillAsync();
        blow.Strike();
        string?[] failures = await Task.WhenAll(trials);

        victim.Start();
        await mortal.WaitUntilReadyAsync();
        await Deadline.UntilAsync("the preferred leaders to lead", Limit, async () =>
            await witness.ElectPreferredLeadersAsync()
            && (await witness.DescribeAsync(Coordinators.OfGroups)).All(each => each.Leader == each.Replicas[0]));
        return failures;
    }

    private static async Task<string?> TryAsync(Trial trial, Capability capability)
    {
        try
        {
            await capability.TryAsync(trial);
            return null;
        }
        catch (Exception failure)
        {
            // Whatever a client throws belongs to its cell, and the others go on.
            return $"{trial.Client.Name}, {capability.Name}: {failure}\n{trial.Complaints}";
        }
        finally
        {
            trial.AtWork();
        }
    }

    private static void Report(IEnumerable<string?> failures, ProcessCluster brokers)
    {
        string[] all = [.. failures.OfType<string>()];
        IEnumerable<string> complaints = brokers.Brokers.SelectMany(broker => broker.Printed.Split('\n')
            .Where(line => line.Contains(" warn: ") || line.Contains(" fail: ")).TakeLast(ComplaintsShown)
            .Select(line => $"broker {broker.Id}: {line}"));
        Assert.True(all.Length == 0, string.Join("\n\n", [.. all, string.Join('\n', complaints)]));
    }

    /// <summary>A question about any group, and any transactional id, makes the topics of their coordinators.</summary>
    private static async Task CoordinateAsync(string bootstrap)
    {
        await new Trial(bootstrap, "Confluent.Kafka", "any").CommittedAsync(0, Confluent.Kafka.Offset.Unset);
        await new ConfluentClient(bootstrap).TransactAsync("any", "any", []);
    }

    private static async Task<HashSet<int>> LedByAsync(BrokerProcess broker, string topic, ConfluentClient witness)
    {
        IReadOnlyList<PartitionDescription> partitions = await witness.DescribeAsync(topic);
        return [.. partitions.Where(each => each.Leader == broker.Id).Select(each => each.Partition)];
    }

    /// <summary>A name whose group, and whose transactional id, belong to these partitions.</summary>
    private static string IdOf(string name, HashSet<int> groups, HashSet<int> transactions) =>
        Enumerable.Range(0, int.MaxValue).Select(i => $"{name}-{i}").First(id =>
        {
            string group = Trial.GroupOf(id);
            return groups.Contains(Coordinators.PartitionOf(group))
                && transactions.Contains(Coordinators.PartitionOf(StockClients.TransferIdOf(group)));
        });
}
