using System.Collections.Immutable;
using Broker.Model;
using Xunit;

namespace Broker.Metadata.Tests;

public sealed class RecoveryPlanTests
{
    private static readonly ClusterId Old = ClusterId.New(new Random(1));
    private static readonly ClusterId New = ClusterLineage.Successor(Old, Ids(1));
    private static readonly PartitionId Partition = new(TopicId.New(new Random(2)), 0);

    [Theory]
    [InlineData(new[] { 5 }, new[] { 1 }, new[] { 1 })]
    [InlineData(new[] { 5, 9 }, new[] { 2 }, new[] { 2, 1 })]
    [InlineData(new[] { 9, 9 }, new[] { 1, 2 }, new[] { 1, 2 })]
    [InlineData(new[] { 5, 7, 9 }, new[] { 3 }, new[] { 3, 2 })]
    [InlineData(new[] { 9, 0, 9 }, new[] { 1, 3 }, new[] { 1, 3, 2 })]
    public void The_longest_logs_can_elect_a_leader_alone(int[] lengths, int[] sources, int[] voters)
    {
        RecoveryPlan plan = RecoveryPlan.Make(New, lengths.Select((last, i) => Survivor(i + 1, last)).Reverse())!;

        Assert.Equal<BrokerId>(Ids(sources), plan.Partitions[Partition].Sources);
        Assert.Equal<BrokerId>(Ids(voters), plan.Partitions[Partition].Voters);
        Assert.Equal<BrokerId>(Ids(1, 2, 3), plan.Metadata.Image.FindPartition(Partition)!.Target);
    }

    [Fact]
    public void A_later_term_beats_a_longer_log_even_on_an_unlisted_broker()
    {
        RecoveryPlan plan = RecoveryPlan.Make(New, [Survivor(1, last: 9), Survivor(4, last: 5, term: 2)])!;

        Assert.Equal<BrokerId>(Ids(4), plan.Partitions[Partition].Sources);
        Assert.Contains(new BrokerId(4), plan.Metadata.Image.FindPartition(Partition)!.Replicas);
        Assert.Equal<BrokerId>(Ids(1), plan.Metadata.Voters);
        Assert.Equal<BrokerId>(Ids(2, 3), plan.LostVoters);
    }

    [Fact]
    public void A_partition_without_a_survivor_restarts_empty_with_its_replication_factor()
    {
        RecoveryPlan plan = RecoveryPlan.Make(New, [Survivor(4, last: 0)])!;

        Assert.True(plan.Partitions[Partition].IsLost);
        Assert.Equal<BrokerId>(Ids(4, 2, 3), plan.Metadata.Image.FindPartition(Partition)!.Target);
    }

    [Fact]
    public void Producer_ids_and_epochs_skip_those_that_the_lost_majority_may_have_used()
    {
        RecoveryPlan plan = RecoveryPlan.Make(New, [Survivor(1, last: 5, term: 7)])!;

        Assert.Equal(1_000_000_000_000, plan.Metadata.Image.NextProducerId);
        Assert.Equal(new Term(10_007), plan.Partitions[Partition].Term);
    }

    [Fact]
    public void An_internal_topic_stays_writable_on_one_survivor()
    {
        TopicImage topic = RecoveryPlan.Make(New, [Survivor(1, last: 5)])!.Metadata.Image.FindTopic(Partition.Topic)!;

        Assert.Equal(2, topic.Settings.MinInSyncReplicas);
        Assert.Equal(1, InternalTopics.Writable(topic, topic.Settings).MinInSyncReplicas);
    }

    [Fact]
    public void One_survivor_with_metadata_is_needed()
    {
        SurvivorInventory without = Survivor(1, last: 5) with { Metadata = StoredMetadata.None };

        Assert.Null(RecoveryPlan.Make(New, [without]));
        Assert.Equal<BrokerId>(Ids(1, 2), RecoveryPlan.Make(New, [without, Survivor(2, last: 5)])!.Metadata.Voters);
    }

    [Fact]
    public void Only_a_later_recovery_of_the_same_cluster_supersedes_it()
    {
        ClusterId sibling = ClusterLineage.Successor(Old, Ids(2, 3));

        Assert.Equal(sibling, ClusterLineage.Successor(Old, Ids(3, 2)));
        Assert.NotEqual(New, sibling);
        Assert.True(ClusterLineage.Supersedes(New, Old));
        Assert.True(ClusterLineage.Supersedes(ClusterLineage.Successor(New, Ids(1)), Old));
        Assert.All(
            [Old, New, sibling, ClusterId.Empty, ClusterId.New(new Random(3))],
            other => Assert.False(ClusterLineage.Supersedes(other, New)));
    }

    private static ImmutableArray<BrokerId> Ids(params int[] ids) => [.. ids.Select(id => new BrokerId(id))];

    private static SurvivorInventory Survivor(int id, int last, int term = 1)
    {
        var configs = ImmutableSortedDictionary<string, string>.Empty.Add(TopicConfigTable.MinInSyncReplicas, "2");
        var topic = new TopicCreated(Partition.Topic, InternalTopics.ConsumerOffsets, [Ids(1, 2, 3)], configs);
        ClusterImage image = ClusterImage.Empty.Apply([new ClusterCreated(Old, FeatureLevel.Newest), topic], 1);
        Dictionary<PartitionId, ReplicaPosition> replicas = [];
        if (last > 0)
            replicas[Partition] = new ReplicaPosition(new Term(term), new LogIndex(last), new Term(term));
        return new SurvivorInventory(new BrokerId(id), new StoredMetadata(image, 1, Ids(1, 2, 3)), replicas);
    }
}
