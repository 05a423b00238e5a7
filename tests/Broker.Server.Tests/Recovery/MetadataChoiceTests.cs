using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Recovery;
using Xunit;

namespace Broker.Server.Tests.Recovery;

/// <summary>A history is a string of topics, one per entry. In a log, the uncommitted tail follows a bar.</summary>
public sealed class MetadataChoiceTests
{
    private static readonly ClusterId Cluster = ClusterId.New(new Random(1));
    private static readonly ClusterId Next = ClusterLineage.Successor(Cluster, Ids(1));

    [Theory]
    [InlineData("a|", "abc", "abc")]
    [InlineData("abc|", "a", "abc")]
    [InlineData("ab|c", "ab", "abc")]
    [InlineData("a|bc", "ab", "abc")]
    [InlineData("a|x", "ab", "ab")]
    [InlineData("a|xyz", "ab", "ab")]
    public void A_log_is_used_only_if_it_includes_the_newest_copy(string log, string copy, string expected)
    {
        RecoveryPlan plan = PlanOf(Survivor(1, Log(log), "a"), Survivor(4, null, copy), Survivor(5, null, "a"));

        Assert.Equal(expected, TopicsOf(plan));
        Assert.Equal(expected, TopicsOf(PlanOf(Survivor(1, Log(log), copy))));
        Assert.Equal<BrokerId>(Ids(1), plan.Metadata.Voters);
        Assert.Equal<BrokerId>(Ids(2, 6), plan.LostVoters);
        Assert.Equal(10_007, plan.Metadata.LastTerm);
    }

    [Fact]
    public void Without_a_voter_the_survivor_with_the_newest_copy_votes()
    {
        RecoveryPlan plan = PlanOf(Survivor(6, null, "ab"), Survivor(5, null, "ab"), Survivor(4, null, "a"));

        Assert.Equal("ab", TopicsOf(plan));
        Assert.Equal<BrokerId>(Ids(5), plan.Metadata.Voters);
        Assert.Equal<BrokerId>(Ids(1, 2, 3), plan.LostVoters);
    }

    [Fact]
    public void A_log_of_another_cluster_is_used_only_if_that_is_a_successor()
    {
        Assert.Equal("a", TopicsOf(PlanOf(Survivor(1, Log("xyz|", ClusterId.New(new Random(2))), "a"))));
        Assert.Equal("xyz", TopicsOf(PlanOf(Survivor(1, Log("xyz|", Next), "a"))));
    }

    [Fact]
    public void A_survivor_without_a_copy_uses_that_of_another()
    {
        SurvivorInventory voter = Survivor(1, Log("a|"), "a"), observer = Survivor(4, null, "ab");

        Assert.Equal("ab", TopicsOf(PlanOf(voter with { Copy = StoredMetadata.None }, observer)));
    }

    [Fact]
    public void A_recovery_that_a_release_before_1_4_began_is_refused()
    {
        // The copy, the commit index and the length of the tail came with 1.4.0.
        byte[] bytes = RecoveryCodec.Encode(Survivor(4, null, "a") with { Copy = StoredMetadata.None });
        int added = 4 + ImageCodec.Encode(StoredMetadata.None.Image).Length + 8 + 4 + 8 + 4;

        var refusal = Assert.Throws<Storage.DataDirectoryException>(
            () => RecoveryCodec.DecodeInventory(bytes[..^added]));

        Assert.Contains("Broker 4 began this recovery with a release before 1.4.0", refusal.Message);
    }

    private static ImmutableArray<BrokerId> Ids(params int[] ids) => [.. ids.Select(id => new BrokerId(id))];

    private static string TopicsOf(RecoveryPlan plan) => string.Concat(plan.Metadata.Image.Topics.Keys);

    private static RecoveryPlan PlanOf(params SurvivorInventory[] survivors) =>
        RecoveryPlan.Make(Next, survivors.Select(each => RecoveryCodec.DecodeInventory(RecoveryCodec.Encode(each))))!;

    private static SurvivorInventory Survivor(int id, StoredMetadata? log, string copy) =>
        new(new(id), log ?? StoredMetadata.None, new Dictionary<PartitionId, ReplicaPosition>())
        {
            Copy = new(ImagesOf(copy, Cluster)[^1], 0, Ids(1, 2, 3)),
        };

    private static StoredMetadata Log(string history, ClusterId? cluster = null)
    {
        string[] parts = history.Split('|');
        List<ClusterImage> images = ImagesOf(string.Concat(parts), cluster ?? Cluster);
        return new(images[^1], 7, Ids(1, 2, 6))
        {
            CommitIndex = images[parts[0].Length].Index,
            Tail = [.. images.TakeLast(parts[1].Length).Select(image => (image.Index, ImageHash.Of(image)))],
        };
    }

    private static List<ClusterImage> ImagesOf(string history, ClusterId cluster)
    {
        List<ClusterImage> images = [ClusterImage.Empty.Apply([new ClusterCreated(cluster, FeatureLevel.Newest)], 1)];
        foreach (char name in history)
        {
            var topic = new TopicCreated(
                TopicId.New(new Random(name)), $"{name}", [Ids(1)], ImmutableSortedDictionary<string, string>.Empty);
            images.Add(images[^1].Apply([topic], images.Count + 1));
        }

        return images;
    }
}
