using FsCheck.Xunit;
using Xunit;

namespace Broker.Metadata.Tests;

public sealed class ImageTotalsTests
{
    [Property(MaxTest = 100)]
    public void Updated_totals_equal_a_recount((byte, byte, byte)[] script)
    {
        ClusterImage image = Cluster.OfSize(0);
        foreach ((long Index, byte[] Bytes) entry in ScriptedCluster.Run(script).Entries)
            AssertRecounted(image = ScriptedCluster.Replay(image, [entry]));
    }

    [Fact]
    public void Configs_count_until_they_are_removed_and_a_modified_copy_is_recounted()
    {
        ClusterImage image = Cluster.OfSize(3);
        image = image.Then(Cluster.Create(image, Cluster.Wish("a.b", 5)));
        var large = image.ConfigsOfGroup("g").Add("key", new string('x', 2000));
        foreach (var configs in new[] { large, large.Clear() })
        {
            image = image.Then(
                new TopicConfigsChanged(Cluster.Topic(1), configs), new GroupConfigsChanged("g", configs));
            AssertRecounted(image);
        }

        Assert.Equal(1536 + (5 * 256), image.Totals.Bytes);
        Assert.Empty((image with { Topics = image.Topics.Clear() }).Totals.Placements.Pairs);
    }

    private static void AssertRecounted(ClusterImage image)
    {
        Assert.Same(image.Totals, image.Totals);
        Assert.Equal(image.Topics.Keys, image.TopicsStartingWith(""));
        Assert.Equal(Describe(ImageTotals.Of(image)), Describe(image.Totals));
    }

    private static IEnumerable<string> Describe(ImageTotals totals) => totals.Placements.Pairs
        .Select(each => $"{each.Key}: {each.Value}").Concat(totals.Names)
        .Append($"{totals.Bytes} bytes, {totals.Partitions} partitions, {totals.Reassignments} moves")
        .Append($"{totals.TwoReplicaPartitions} partitions of two replicas")
        .Concat(totals.GroupsByDeadLetterTopic.Select(each => $"{each.Key} of {string.Join(' ', each.Value)}"))
        .Concat(totals.GroupsWithOtherDeadLetterTopic).Order(StringComparer.Ordinal);
}
