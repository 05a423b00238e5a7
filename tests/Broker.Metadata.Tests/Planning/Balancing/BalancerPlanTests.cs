using System.Collections.Immutable;
using Broker.Model;
using Broker.Model.Balancing;
using Xunit;

namespace Broker.Metadata.Tests;

public sealed class BalancerPlanTests
{
    private static readonly BrokerId Three = new(3);

    // Four partitions on brokers 1 to 3; brokers 4 and 5 are empty.
    private static readonly ClusterImage Uneven = Cluster.OfSize(5).Then(
        new TopicCreated(
            Cluster.Topic(1), "t", [.. Enumerable.Repeat(Cluster.Ids(1, 2, 3), 4)],
            ImmutableSortedDictionary<string, string>.Empty),
        new LeadershipReported([.. Enumerable.Range(0, 4).Select(i => Cluster.Report(1, i, 1, 1, 1, 2, 3))]));

    private static readonly ClusterImage Pinned =
        Uneven.Then(new PartitionsPinned(Cluster.Topic(1), [0, 1, 2, 3], true));

    [Fact]
    public void Nothing_is_balanced_around_a_broker_that_is_down()
    {
        Assert.NotEmpty(Make(Uneven).Moves);
        BalancerPlan plan = Make(Uneven.Then(new BrokerFenced(Three, Uneven.Brokers[Three].Process)));
        Assert.Equal((0, "Broker 3 is down and still has replicas."), (plan.Moves.Count, plan.Hold));
    }

    [Fact]
    public void During_maintenance_only_a_full_disk_is_relieved()
    {
        ClusterImage image = Uneven.Then(new BrokerConfigsChanged(
            Three, Uneven.ConfigsOf(Three).Add(ClusterImage.MaintenanceConfig, "true")));
        Assert.Empty(Make(image).Moves);
        BalancerPlan plan = Make(image, fullDisk: 2);
        Assert.Equal("Broker 3 is in maintenance.", plan.Hold);
        Assert.Equal(Enumerable.Repeat(MoveReason.Disk, 4), plan.Moves.Select(move => move.Reason));
        Assert.Null(plan.Obstacle);
    }

    [Fact]
    public void A_cordoned_broker_gets_no_replicas_from_balancing_or_a_drain()
    {
        BrokerId four = new(4);
        ClusterImage image = Uneven.Then(Cordon(four));
        foreach (ClusterImage each in (ClusterImage[])[image, image.Then(new BrokerDraining(Three, true))])
        {
            Assert.NotEmpty(Make(each).Moves);
            Assert.DoesNotContain(Make(each).Moves, move => move.To.Contains(four));
        }

        Assert.Equal("Broker 3 is cordoned and still has replicas.", Make(Uneven.Then(Cordon(Three))).Hold);

        static BrokerConfigsChanged Cordon(BrokerId broker) =>
            new(broker, Uneven.ConfigsOf(broker).Add(ClusterImage.CordonConfig, "*"));
    }

    [Fact]
    public void Pinned_replicas_stay_on_a_full_disk_and_that_is_reported()
    {
        BalancerPlan plan = Make(Pinned, fullDisk: 2);
        Assert.Empty(plan.Moves);
        Assert.StartsWith("The disk of broker 2 stays 100% full", plan.Obstacle, StringComparison.Ordinal);
    }

    [Fact]
    public void Pinned_replicas_leave_a_draining_broker_if_another_can_take_them()
    {
        ClusterImage image = Pinned.Then(new BrokerDraining(Three, true));
        Assert.Equal(Enumerable.Repeat(MoveReason.Drain, 4), Make(image).Moves.Select(move => move.Reason));
        image = image.Then(new BrokerDraining(new(4), true));
        Assert.StartsWith(
            "No broker can take 4 replica(s) of draining broker 3", Make(image, fullDisk: 5).Obstacle,
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_drain_waits_for_the_restarting_broker_that_keeps_the_rack_spread()
    {
        BrokerId four = new(4);
        ClusterImage image = Cluster.Of("a", "b", "c", "c", "a").Then(
            new TopicCreated(
                Cluster.Topic(1), "t", [Cluster.Ids(1, 2, 3), Cluster.Ids(1, 2, 4)],
                ImmutableSortedDictionary<string, string>.Empty),
            new BrokerDraining(Three, true));
        Assert.Equal([1, 2, 4], Assert.Single(Make(image).Moves).To.Select(broker => broker.Value));

        BalancerPlan plan = Make(image.Then(new BrokerFenced(four, image.Brokers[four].Process)));
        Assert.Equal((0, "Broker 4 is down and still has replicas."), (plan.Moves.Count, plan.Hold));
        Assert.Null(plan.Obstacle);
    }

    [Fact]
    public void A_rack_that_is_too_full_to_repair_the_spread_is_reported()
    {
        ClusterImage image = Cluster.Of("a", "a", "b", "c").Then(
            new TopicCreated(
                Cluster.Topic(1), "t", [Cluster.Ids(1, 2, 3)], ImmutableSortedDictionary<string, string>.Empty),
            new LeadershipReported([Cluster.Report(1, 0, 1, 1, 1, 2, 3)]));
        BalancerPlan plan = Make(image);
        Assert.Equal(MoveReason.Rack, Assert.Single(plan.Moves).Reason);
        Assert.Null(plan.Obstacle);

        plan = Make(image, fullDisk: 4, free: 240);
        Assert.Empty(plan.Moves);
        Assert.StartsWith("1 partition(s) keep replicas in one rack", plan.Obstacle, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("True", true)]
    [InlineData("false", false)]
    public void Maintenance_is_read_like_any_other_flag(string value, bool isOn)
    {
        ClusterImage image = Uneven.Then(new BrokerConfigsChanged(
            Three, Uneven.ConfigsOf(Three).Add(ClusterImage.MaintenanceConfig, value)));
        Assert.Equal(isOn, image.IsInMaintenance(Three));
    }

    [Fact]
    public void A_partition_with_a_lagging_replica_is_not_moved_for_balance() => Assert.Empty(Make(Uneven.Then(
        new LeadershipReported([.. Enumerable.Range(0, 4).Select(i => Cluster.Report(1, i, 1, 1, 1, 2))]))).Moves);

    private static BalancerPlan Make(ClusterImage image, int fullDisk = 0, long free = 0) => BalancerPlan.Make(
        image,
        image.Brokers.Keys.Where(image.IsAlive).ToDictionary(
            broker => broker,
            broker => new RoomReport(broker.Value == fullDisk ? free : 900, new Dictionary<PartitionId, long>())
            {
                Capacity = 1000,
            }),
        new Dictionary<PartitionId, long>(),
        BalanceLimits.Default);
}
