using Broker.Metadata;
using Broker.Server.Groups.Consumer;
using Broker.Server.Tests.Handlers;
using Xunit;

namespace Broker.Server.Tests.Groups.Consumer;

public sealed class TopicChangeTests
{
    private readonly FakeCluster _cluster = new();

    [Fact]
    public void A_group_reads_only_the_topics_that_have_changed()
    {
        var watch = new TopicWatch(_cluster);
        TopicImage grown = _cluster.AddTopic("grown", 1);
        _cluster.AddTopic("idle", 1);
        var seen = (TopicShapes)watch.Current.Shapes;

        _cluster.Apply(new PartitionsAdded(grown.Id, 1, [grown.Partitions[0].Replicas]));
        _cluster.Apply(new TopicDeleted(_cluster.AddTopic("deleted", 1).Id));
        _cluster.AddTopic("created", 1);

        Assert.Equal(["created", "grown"], watch.Current.ChangedSince(seen));

        // A pass over all topics would report the idle one too.
        var withoutTopics = new TopicShapes(ClusterImage.Empty.Topics, seen.LastChange);
        Assert.Equal(["created", "grown"], watch.Current.ChangedSince(withoutTopics));
    }

    [Fact]
    public void No_topic_is_missed_when_the_chain_of_changes_starts_again()
    {
        var watch = new TopicWatch(_cluster);
        List<IReadOnlyDictionary<string, TopicShape>> seen = [];
        for (int i = 0; i < TopicChange.MaxLength + 2; i++)
        {
            _cluster.AddTopic($"topic-{i:D4}", 1);
            seen.Add(watch.Current.Shapes);
        }

        foreach (var earlier in seen.Take(3).Concat(seen.TakeLast(4)))
            Assert.Equal(seen[^1].Keys.Except(earlier.Keys), watch.Current.ChangedSince(earlier));
    }
}
