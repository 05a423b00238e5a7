using Broker.Client;
using Broker.Client.Administration;
using Broker.Client.Health;
using Broker.Client.Moving;
using Broker.Model;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Controller.Balancing;

/// <summary>Leader racks on whole brokers. Zone a has brokers 1 and 4, b has 2 and 5, and c has 3 and 6.</summary>
public sealed class ZoneTests
{
    private const int Partitions = 12;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Leadership_leaves_a_lost_zone_for_the_next_one_and_returns(bool isRebuilt)
    {
        await using TestCluster cluster = await StartAsync(6, "auto.replica.rebuild.enable", isRebuilt);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await cluster.CreateTopicAsync("t", Partitions, Token);
        await client.BrokerConfigs.AlterAsync(null, Racks("a,c"), [], Token);
        await UntilAsync(client, partition => ZoneOf(partition.Leader) == "a" && partition.InSync.Count == 3);
        await WriteAsync(cluster, offset: 0);

        await Task.WhenAll(cluster[1].KillAsync(), cluster[4].KillAsync());
        await WriteAsync(cluster, offset: 1);
        await UntilAsync(client, partition =>
            ZoneOf(partition.Leader) == "c" && partition.Replicas.Any(replica => ZoneOf(replica) == "a") != isRebuilt);
        await WriteAsync(cluster, offset: 2);

        await cluster.HealAsync(Token);
        await UntilAsync(client, partition => ZoneOf(partition.Leader) == "a"
            && partition.InSync.Select(ZoneOf).Order().SequenceEqual(["a", "b", "c"]));
        await UntilAsync(async () => await client.Balancer.DescribeAsync(Token) is { State: BalancerState.Balanced } now
            && now.Brokers.Select(broker => broker.Leaders).SequenceEqual([6, 0, 0, 6, 0, 0]));
        await WriteAsync(cluster, offset: 3);
        Assert.Empty(RebalancePlan.Make(await ClusterLayout.ReadAsync(client, Token)).Moves);
    }

    [Fact]
    public async Task Elections_and_maintenance_follow_the_racks_and_health_names_a_misspelled_one()
    {
        await using TestCluster cluster = await StartAsync(3, "auto.leader.rebalance.enable", false);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await cluster.CreateTopicAsync("t", Partitions, Token);
        await client.Configs.AlterAsync(ConfigResourceType.Topic, "t", Racks("b,x,c"), token: Token);
        await UntilAsync(async () => (await ClusterHealthCheck.RunAsync(client, Token)).Warnings.Any(warning =>
            warning.Condition == "leader_racks_unmet"
            && warning.Cause.Contains("topic 't' (names rack 'x'", StringComparison.Ordinal)));

        await UntilAsync(client, partition => partition.InSync.Count == 3);

        // A new topic's ISR also has the replicas that are still starting, and these cannot lead yet.
        await UntilAsync(async () =>
        {
            try
            {
                await client.Partitions.ElectPreferredLeadersAsync(token: Token);
                return true;
            }
            catch (RequestException refusal) when (refusal.Code == Protocol.ErrorCode.PreferredLeaderNotAvailable)
            {
                return false;
            }
        });
        await UntilAsync(client, partition => ZoneOf(partition.Leader) == "b" && partition.InSync.Count == 3);
        await client.Balancer.SetMaintenanceAsync(new BrokerId(2), true, Token);
        await UntilAsync(client, partition => ZoneOf(partition.Leader) == "c");

        await client.Balancer.SetMaintenanceAsync(new BrokerId(2), false, Token);
        await client.Configs.AlterAsync(ConfigResourceType.Topic, "t", Racks("b,a"), token: Token);
        await cluster[2].KillAsync();
        await UntilAsync(async () =>
        {
            await client.Partitions.ElectPreferredLeadersAsync(token: Token);
            return (await client.Admin.DescribeTopicAsync("t", Token)).Partitions.All(each => each.Leader.Value == 1);
        });
    }

    private static string ZoneOf(BrokerId broker) => broker.Value < 1 ? "" : $"{"cab"[broker.Value % 3]}";

    private static Dictionary<string, string?> Racks(string racks) => new() { ["leader.racks"] = racks };

    private static Task<TestCluster> StartAsync(int brokers, string flag, bool value) => TestCluster.StartAsync(
        new TestClusterOptions
        {
            Brokers = brokers,
            MaxBrokers = brokers,
            BrokerSettings = id => new Dictionary<string, string> { ["broker.rack"] = ZoneOf(new BrokerId(id)) },
            Settings =
            {
                ["balancer.enable"] = "auto",
                ["balancer.delay.ms"] = "0",
                ["balancer.concurrent.moves"] = "12",
                ["balancer.disk.threshold.percent"] = "99",
                ["leader.rebalance.delay.ms"] = "0",
                ["broker.replica.rebuild.delay.ms"] = "1000",
                [flag] = value ? "true" : "false",
            },
        },
        Token);

    /// <summary>A new client writes to every partition. The offset proves that no earlier record was lost.</summary>
    private static async Task WriteAsync(TestCluster cluster, long offset)
    {
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using Producer producer = client.CreateProducer();
        var sent = await Task.WhenAll(Enumerable.Range(0, Partitions).Select(
            i => producer.SendAsync(new ProducerRecord { Topic = "t", Partition = i, Value = new byte[1] }, Token)));
        Assert.All(sent, result => Assert.Equal(offset, result.Offset.Value));
    }

    private static Task UntilAsync(BrokerClient client, Func<PartitionDescription, bool> holds) =>
        UntilAsync(async () => (await client.Admin.DescribeTopicAsync("t", Token)).Partitions.All(holds));

    private static Task UntilAsync(Func<Task<bool>> holds) => BalancedClusterTests.UntilAsync(holds);
}
