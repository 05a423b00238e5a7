using Broker.Model.Balancing;
using Xunit;
using static Broker.Model.Tests.Balancing.SimulatedCluster;

namespace Broker.Model.Tests.Balancing;

public sealed class LeaderRackPlanTests
{
    [Fact]
    public void Every_partition_gets_and_keeps_a_replica_in_its_leader_rack_and_the_plans_end()
    {
        for (int seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            int racks = random.Next(2, 6);
            SimulatedCluster cluster = new SimulatedCluster().Grow(racks * 2, racks);
            int[] ids = [.. Enumerable.Range(1, racks * 2)];
            for (int i = 0; i < 40; i++)
            {
                random.Shuffle(ids);
                cluster.Add(ids[..random.Next(1, 4)], random.Next(100) * Mebibyte, random.Next(10) * Mebibyte);
                if (random.Next(4) <= seed % 4)
                    Prefer(cluster, i, "gone", "r1", "r0");
            }

            cluster.Balance();
            Assert.All(
                cluster.Partitions.Where(partition => partition.LeaderRacks.Count > 0),
                partition => Assert.Superset(
                    partition.Replicas.Count == 1 ? [1] : new HashSet<int> { 1, 0 },
                    partition.Replicas.Select(replica => replica.Value % racks).ToHashSet()));
            Assert.True(cluster.Plan().Count == 0, $"seed {seed}: {cluster.Plan().FirstOrDefault()}");
        }
    }

    [Fact]
    public void Leaders_are_balanced_within_the_rack_and_never_out_of_it()
    {
        SimulatedCluster cluster = new SimulatedCluster().Grow(3, racks: 2);
        for (int i = 0; i < 12; i++)
        {
            cluster.Add([1, 2, 3], traffic: Mebibyte);
            Prefer(cluster, i, "r1");
        }

        cluster.Balance();
        Assert.Equal([6, 0, 6], cluster.Sum(_ => 1, isLeaderOnly: true).Values);
    }

    [Fact]
    public void A_drain_keeps_the_replica_in_the_leader_rack_and_a_pinned_partition_stays()
    {
        SimulatedCluster cluster = new SimulatedCluster().Grow(6, racks: 3);
        cluster.Brokers[0] = cluster.Brokers[0] with { Use = BrokerUse.Leaving };
        for (int i = 0; i < 2; i++)
        {
            cluster.Add([i + 1], mobility: Mobility.Fixed);
            Prefer(cluster, i, "r1");
        }

        Assert.Equal(Ids(4), Assert.Single(cluster.Balance()).To);
    }

    private static void Prefer(SimulatedCluster cluster, int partition, params string[] racks) =>
        cluster.Partitions[partition] = cluster.Partitions[partition] with { LeaderRacks = racks };
}
