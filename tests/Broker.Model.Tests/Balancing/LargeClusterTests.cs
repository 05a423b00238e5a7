using System.Diagnostics;
using Broker.Model.Balancing;
using Xunit;
using static Broker.Model.Tests.Balancing.SimulatedCluster;

namespace Broker.Model.Tests.Balancing;

/// <summary>
/// 100 brokers and 100,000 partitions of three replicas end within 10% of the mean. The necessary bytes are a lower
/// bound for any planner: what must leave or enter brokers to bring each just inside that band.
/// </summary>
public sealed class LargeClusterTests(ITestOutputHelper output)
{
    private const int Brokers = 100;
    private const int Partitions = 100_000;

    [Fact]
    public void Brokers_that_join_get_their_share() => AssertBalances(Populate(80, racks: 4).Grow(Brokers, racks: 4));

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(33, 0)]
    [InlineData(50, 5)]
    [InlineData(99, 0)]
    public void Growth_of_any_size_is_balanced(int before, int racks) =>
        AssertBalances(Populate(before, racks).Grow(Brokers, racks));

    [Fact]
    [Trait("Tier", "Full")]
    public void Brokers_with_larger_partitions_are_relieved()
    {
        SimulatedCluster cluster = Populate(Brokers, racks: 4);
        for (int i = 0; i < Partitions; i++)
        {
            if (cluster.Partitions[i] is var partition && partition.Replicas[0].Value <= 10)
                cluster.Partitions[i] = partition with { Bytes = 4 * partition.Bytes };
        }

        AssertBalances(cluster);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public void Draining_a_tenth_of_the_brokers_moves_little_else()
    {
        SimulatedCluster cluster = Populate(Brokers, racks: 5);
        for (int i = 90; i < Brokers; i++)
            cluster.Brokers[i] = cluster.Brokers[i] with { Use = BrokerUse.Leaving };
        AssertBalances(cluster);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public void A_rack_that_returns_is_refilled()
    {
        SimulatedCluster cluster = Populate(Brokers - 1, racks: 3, isUp: id => id % 3 != 0).Grow(Brokers, racks: 3);
        AssertBalances(cluster);
        Assert.All(cluster.Partitions, partition => Assert.Equal(3, cluster.RackSizes(partition.Replicas).Length));
    }

    // 1,000 topics whose sizes are log-normal, with partitions that differ by up to a factor of three.
    private static SimulatedCluster Populate(int brokers, int racks, Predicate<int>? isUp = null)
    {
        var random = new Random(brokers);
        SimulatedCluster cluster = new SimulatedCluster().Grow(brokers, racks);
        int[] up = [.. Enumerable.Range(1, brokers).Where(id => isUp?.Invoke(id) ?? true)];
        int spread = Math.Min(3, cluster.RackSizes(Ids(up)).Length);
        for (int topic = 0; topic < Partitions / 100; topic++)
        {
            double normal = Enumerable.Range(0, 12).Sum(_ => random.NextDouble()) - 6;
            double bytes = 1000 * Mebibyte * Math.Exp(normal);
            for (int i = 0; i < 100; i++)
            {
                int[] replicas;
                do
                {
                    replicas = random.GetItems(up, 3);
                }
                while (replicas.Distinct().Count() < 3 || cluster.RackSizes(Ids(replicas)).Length < spread);

                long size = (long)(bytes * (0.5 + random.NextDouble()));
                cluster.Add(replicas, size, traffic: size / 10_000, topic: $"t{topic}");
            }
        }

        return cluster;
    }

    private void AssertBalances(SimulatedCluster cluster)
    {
        HashSet<BrokerId> active = [.. cluster.Brokers.Where(each => each.Use == BrokerUse.Active).Select(b => b.Id)];
        Dictionary<BrokerId, long> before = cluster.Sum(partition => partition.Bytes);
        double mean = (double)before.Values.Sum() / active.Count;
        double necessary = Math.Max(
            before.Sum(each => active.Contains(each.Key) ? Math.Max(0, each.Value - (1.1 * mean)) : each.Value),
            active.Sum(broker => Math.Max(0, (0.9 * mean) - before[broker])));

        var watch = Stopwatch.StartNew();
        List<PlannedMove> moves = cluster.Plan();
        watch.Stop();
        cluster.Apply(moves);
        double ratio = moves.Sum(move => move.Bytes) / necessary;
        output.WriteLine($"{moves.Count} moves, {ratio:F3} times the necessary bytes, planned in {watch.Elapsed}");

        AssertWithin(0.1, cluster.Sum(partition => partition.Bytes));
        AssertWithin(0.1, cluster.Sum(_ => 1));
        AssertWithin(0.1, cluster.Sum(_ => 1, isLeaderOnly: true));
        AssertWithin(0.2, cluster.Sum(partition => partition.Traffic, isLeaderOnly: true));
        Assert.InRange(ratio, 1, 1.2);
        Assert.Empty(cluster.Plan());

        void AssertWithin(double tolerance, Dictionary<BrokerId, long> loads)
        {
            double even = (double)loads.Values.Sum() / active.Count;
            Assert.All(loads, load => Assert.InRange(
                load.Value / even - (active.Contains(load.Key) ? 1 : 0), -tolerance - 1e-9, tolerance + 1e-9));
        }
    }
}
