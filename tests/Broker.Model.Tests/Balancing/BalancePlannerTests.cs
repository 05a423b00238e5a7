using Broker.Model.Balancing;
using FsCheck.Xunit;
using Xunit;
using static Broker.Model.Tests.Balancing.SimulatedCluster;

namespace Broker.Model.Tests.Balancing;

public sealed class BalancePlannerTests
{
    [Fact]
    public void A_filling_disk_is_relieved_and_not_refilled()
    {
        SimulatedCluster cluster = Rotating(brokers: 5, partitions: 50, bytes: 10 * Mebibyte);
        cluster.Disks[2] = (1000 * Mebibyte, 550 * Mebibyte);
        List<PlannedMove> moves = cluster.Balance();

        Assert.InRange(cluster.UsageOf(2), 0.65, 0.70);
        Assert.Equal(15, moves.Count(move => move.Reason == MoveReason.Disk));
        Assert.Equal("The disk of broker 2 is 85% full.", moves[0].Explanation);
        Assert.Empty(cluster.Plan());
    }

    [Fact]
    public void A_full_disk_loses_its_lagging_replicas_but_not_the_pinned_ones()
    {
        SimulatedCluster cluster = new SimulatedCluster().Grow(4);
        cluster.Add([1, 2, 3], Mebibyte, mobility: Mobility.Degraded);
        cluster.Add([1, 2, 3], Mebibyte, mobility: Mobility.Fixed);
        cluster.Disks[2] = (100 * Mebibyte, 98 * Mebibyte);
        Assert.Equal(Ids(1, 4, 3), Assert.Single(cluster.Balance()).To);
    }

    [Fact]
    public void Relief_does_not_make_another_disk_need_relief()
    {
        SimulatedCluster cluster = new SimulatedCluster().Grow(2);
        cluster.Add([1], 30 * Mebibyte);
        (cluster.Disks[1], cluster.Disks[2]) = ((100 * Mebibyte, 60 * Mebibyte), (100 * Mebibyte, 50 * Mebibyte));
        Assert.Empty(cluster.Plan());
    }

    [Fact]
    public void Brokers_that_share_one_nearly_full_disk_are_still_balanced()
    {
        SimulatedCluster cluster = Rotating(brokers: 3, partitions: 8, bytes: Mebibyte).Grow(4);
        for (int id = 1; id <= 4; id++)
            cluster.Disks[id] = (100_000 * Mebibyte, 90_000 * Mebibyte);
        cluster.Balance();
        Assert.Equal([6, 6, 6, 6], cluster.Sum(_ => 1).Values);
    }

    [Fact]
    public void Hot_leaders_are_separated_without_a_copy_and_counts_stay_even()
    {
        SimulatedCluster cluster = new SimulatedCluster().Grow(3);
        for (int i = 0; i < 9; i++)
            cluster.Add([1 + (i % 3), 1 + ((i + 1) % 3), 1 + ((i + 2) % 3)], traffic: i % 3 == 0 ? 10 * Mebibyte : 0);

        Assert.All(cluster.Balance(), move => Assert.Equal((MoveReason.Traffic, 0), (move.Reason, move.Bytes)));
        Assert.All(cluster.Sum(each => each.Traffic, true).Values, traffic => Assert.Equal(10 * Mebibyte, traffic));
        Assert.Equal([3, 3, 3], cluster.Sum(_ => 1, isLeaderOnly: true).Values);
    }

    [Fact]
    public void A_single_hot_partition_stays()
    {
        SimulatedCluster cluster = Rotating(brokers: 3, partitions: 5, bytes: 0);
        cluster.Add([3, 1, 2], traffic: 100 * Mebibyte);
        Assert.Empty(cluster.Plan());
    }

    [Fact]
    public void Five_replicas_are_spread_so_that_no_rack_holds_a_majority()
    {
        SimulatedCluster cluster = new SimulatedCluster().Grow(9, racks: 3);
        cluster.Add([1, 4, 7, 2, 3]);
        Assert.Equal(MoveReason.Rack, Assert.Single(cluster.Balance()).Reason);
        Assert.Equal([1, 2, 2], cluster.RackSizes(cluster.Partitions[0].Replicas).Order());
    }

    [Fact]
    public void A_new_broker_gets_a_share_of_every_topic()
    {
        SimulatedCluster cluster = new SimulatedCluster().Grow(4);
        for (int i = 0; i < 180; i++)
        {
            int[] replicas = [1 + (i % 3), 1 + ((i + 1) % 3), 1 + ((i + 2) % 3)];
            cluster.Add(replicas, (1 + (i / 60 * 5)) * 100 * Mebibyte, topic: $"t{i / 60}");
        }

        cluster.Balance();
        Assert.All(
            cluster.Partitions.Chunk(60),
            topic => Assert.InRange(topic.Count(each => each.Replicas.Contains(new BrokerId(4))), 30, 55));
    }

    [Fact]
    public void Drifting_sizes_move_nothing_where_unequal_racks_prevent_a_balance()
    {
        SimulatedCluster cluster = new SimulatedCluster().Grow(3, racks: 2);
        for (int i = 0; i < 40; i++)
            cluster.Add(i % 4 < 2 ? [2, 1 + (i % 2 * 2)] : [1 + (i % 2 * 2), 2], (1000 + (i * i % 97)) * Mebibyte);
        Assert.All(cluster.Plan(), move => Assert.Equal(0, move.Bytes));
    }

    [Property(MaxTest = 200)]
    public void Any_cluster_converges_safely_even_if_every_plan_is_cut_short(int seed)
    {
        SimulatedCluster cluster = Arbitrary(new Random(seed));
        for (int round = 0; cluster.Plan() is { Count: > 0 } moves; round++)
        {
            Assert.True(round < 100, $"still {moves.Count} moves, such as {moves[0]}");
            cluster.Apply(moves.Take(8));
        }
    }

    [Property(MaxTest = 200)]
    public void Without_disk_limits_a_second_plan_is_empty(int seed)
    {
        SimulatedCluster cluster = Arbitrary(new Random(seed));
        cluster.Disks.Clear();
        cluster.Balance();
        Assert.Empty(cluster.Plan());
    }

    private static SimulatedCluster Arbitrary(Random random)
    {
        int brokers = random.Next(2, 10);
        SimulatedCluster cluster = new SimulatedCluster().Grow(brokers, racks: random.Next(4));
        int loaded = random.Next(1, brokers + 1);
        for (int i = random.Next(60); i > 0; i--)
        {
            cluster.Add(
                [.. Enumerable.Range(1, loaded).OrderBy(_ => random.Next()).Take(random.Next(1, 6))],
                random.Next(3) * random.Next(500) * Mebibyte,
                random.Next(4) == 0 ? random.Next(10 << 20) : 0,
                random.Next(5) == 0 ? (Mobility)random.Next(3) : Mobility.Free,
                $"t{i % 3}");
        }

        foreach ((BrokerId broker, long bytes) in cluster.Sum(each => each.Bytes).Where(_ => random.Next(3) == 0))
            cluster.Disks[broker.Value] = (bytes + (random.Next(1, 5000) * Mebibyte), 0);
        int other = random.Next(brokers);
        cluster.Brokers[other] = cluster.Brokers[other] with { Use = (BrokerUse)random.Next(3) };
        return cluster;
    }

    private static SimulatedCluster Rotating(int brokers, int partitions, long bytes)
    {
        SimulatedCluster cluster = new SimulatedCluster().Grow(brokers);
        for (int i = 0; i < partitions; i++)
            cluster.Add([.. Enumerable.Range(i, 3).Select(replica => 1 + (replica % brokers))], bytes);
        return cluster;
    }
}
