using System.Collections.Immutable;
using Broker.Model;
using Broker.Model.Balancing;
using Xunit;

namespace Broker.Metadata.Tests;

public sealed class GrowthPlannerTests
{
    private static readonly GrowthTargets Three = new(3, 3, 3);

    /// <summary>A cluster from before release 1.1.0, with a topic whose origin is unknown.</summary>
    private static readonly ClusterImage Old = With(Cluster.OfSize(3), "t", partitions: 3);

    [Fact]
    public void A_topic_of_unknown_origin_keeps_its_leader_and_gets_replicas_in_other_racks()
    {
        Growth growth = Make(With(Cluster.Of("a", "a", "b", "c"), "t"));
        Assert.Equal<BrokerId>(Cluster.Ids(1, 3, 4), Assert.Single(growth.Targets).Replicas);
        Assert.Null(growth.Obstacle);
    }

    [Fact]
    public void One_replica_that_was_requested_stays()
    {
        Assert.Empty(Make(Old.Then(new SingleReplicaCreated(Cluster.Topic(1), IsDefault: false))).Records);
        Assert.Empty(Make(Old.Then(new PartitionsPinned(Cluster.Topic(1), [0, 1, 2], true))).Records);
        Assert.Empty(Make(Old, Three with { Topics = 1 }).Records);
        Assert.Empty(GrowthPlanner.Find(Old, Three, name => name == "t"));
    }

    [Fact]
    public void In_a_cluster_that_has_every_origin_a_topic_without_one_grows_only_after_a_restore()
    {
        ClusterImage shrunk = Old.Then(new ReplicationDefaultSet(3));
        Assert.Empty(Make(shrunk).Records);
        Assert.Equal(3, Make(shrunk with { Generation = 1 }).Targets.Count);
    }

    [Fact]
    public void Internal_topics_grow_first_whatever_their_recorded_origin()
    {
        ClusterImage image = With(With(Cluster.OfSize(3), "A"), InternalTopics.ConsumerOffsets, id: 2)
            .Then(new SingleReplicaCreated(Cluster.Topic(2), IsDefault: false));
        Assert.Equal(Cluster.Topic(2), Assert.Single(Make(image, slots: 1).Targets).Topic);
        Assert.Equal(Cluster.Topic(1), Assert.Single(Make(image, Three with { Offsets = 1 }).Targets).Topic);
    }

    [Fact]
    public void A_topic_that_has_grown_to_two_replicas_later_grows_to_three()
    {
        ClusterImage moving = Old.Then(Make(Old, Three with { Topics = 2 }).Records);
        ClusterImage two = moving.Then(new ReassignmentsFinished(
            [.. Enumerable.Range(0, 3).Select(i => new FinishedMove(Cluster.Topic(1), i, moving.Index))]));
        Assert.Empty(Make(moving).Records);
        Assert.Equal([3, 3, 3], Make(two, Three with { Topics = 5 }).Targets.Select(each => each.Replicas.Length));
    }

    [Fact]
    public void Running_copies_count_towards_the_limit()
    {
        ClusterImage led = Old.Then(
            new LeadershipReported([.. Enumerable.Range(0, 3).Select(i => Cluster.Report(1, i, 1, 1, 1))]));
        Growth first = Make(led, slots: 2);
        Assert.Equal(2, first.Targets.Count);
        Assert.Empty(Make(led.Then(first.Records), slots: 2).Records);
    }

    [Fact]
    public void No_copy_takes_a_disk_above_the_threshold()
    {
        Growth growth = Make(Old, bytes: 300);
        Assert.Equal(2, growth.Targets.Count);
        Assert.Contains("free disk space", growth.Obstacle);
    }

    [Fact]
    public void Nothing_grows_halfway_or_without_knowing_its_size()
    {
        Growth growth = Make(Old, silent: 3);
        Assert.Empty(growth.Records);
        Assert.Contains("fewer than 3 brokers", growth.Obstacle);
        Assert.Contains("their broker is down", Make(With(Cluster.OfSize(4), "t"), silent: 1).Obstacle);
    }

    private static ClusterImage With(ClusterImage image, string name, int partitions = 1, int id = 1) => image.Then(
        new TopicCreated(
            Cluster.Topic(id), name, [.. Enumerable.Repeat(Cluster.Ids(1), partitions)],
            ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal)));

    /// <summary>Every disk has 1,000 free bytes of 1,000.</summary>
    private static Growth Make(
        ClusterImage image, GrowthTargets? targets = null, int slots = 16, long bytes = 1, int silent = 0)
    {
        var sizes = Enumerable.Range(0, 3).ToDictionary(i => new PartitionId(Cluster.Topic(1), i), _ => bytes);
        var disks = image.Brokers.Keys.Where(id => id.Value != silent)
            .ToDictionary(id => id, id => new RoomReport(1000, id.Value == 1 ? sizes : []) { Capacity = 1000 });
        return GrowthPlanner.Make(image, targets ?? Three, _ => false, disks, BalanceLimits.Default, slots);
    }
}
