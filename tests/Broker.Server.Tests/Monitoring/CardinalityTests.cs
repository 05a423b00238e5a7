using Broker.Server.Monitoring;
using Broker.Server.Queues;
using Broker.Server.Queues.State;
using Xunit;

namespace Broker.Server.Tests.Monitoring;

public sealed class CardinalityTests
{
    [Fact]
    public void Gauges_keep_the_largest_series_and_the_total()
    {
        (string, long)[] values = [("a", 3), ("b", 5), ("a", 4), ("c", 1)];
        Assert.Equal([("a", 7), ("b", 5), ("c", 1)], BrokerMeter.Largest(values, 3, "rest"));
        Assert.Equal([("a", 7), ("rest", 6)], BrokerMeter.Largest(values, 1, "rest"));
        Assert.Equal([("rest", 13)], BrokerMeter.Largest(values, 0, "rest"));
    }

    [Fact]
    public void Traffic_beyond_the_limit_is_summed_until_a_deletion_frees_a_series()
    {
        HashSet<string> topics = ["a", "b", "c"];
        var traffic = new TopicTraffic(1, topics.Contains);
        traffic.Fetched("a", 1);
        traffic.Fetched("b", 2);
        traffic.Fetched("c", 4);
        Assert.Equal([("a", 1), (BrokerMeter.Other, 6)], traffic.Read(totals => totals.FetchedBytes));

        topics.Remove("a");
        Assert.Equal([(BrokerMeter.Other, 6)], traffic.Read(totals => totals.FetchedBytes));
        traffic.Fetched("c", 8);
        Assert.Equal([("c", 8), (BrokerMeter.Other, 6)], traffic.Read(totals => totals.FetchedBytes));
    }

    [Fact]
    public void Records_are_counted_by_topic_beyond_the_limit_and_when_the_topic_gains_a_series()
    {
        HashSet<string> topics = ["a", "b", "c"];
        var traffic = new TopicTraffic(1, topics.Contains);
        traffic.Produced("a", 0, 1);
        traffic.Produced("b", 0, 2);
        traffic.Produced("c", 0, 4);
        topics.ExceptWith(["a", "b"]);
        Assert.Equal(new Dictionary<string, long> { ["c"] = 4 }, traffic.RecordsByTopic());

        traffic.Produced("c", 0, 8);
        Assert.Equal(new Dictionary<string, long> { ["c"] = 12 }, traffic.RecordsByTopic());
    }

    [Fact]
    public void Queues_beyond_the_limit_share_a_series_that_a_deletion_does_not_lower()
    {
        var traffic = new QueueTraffic(1, "rest");
        foreach ((string name, int records) in ((string, int)[])[("a", 1), ("b", 2), ("c", 4)])
        {
            traffic.CountReplica(name, name, 1);
            traffic.Of(name, name).Add(DeliveryEvent.Delivered, records);
        }

        traffic.CountReplica("b", "b", -1);

        Assert.Equal(
            ["a 1", "rest 6"],
            traffic.Series(DeliveryEvent.Delivered).Select(each => $"{each.Key.Group} {each.Value}"));
        Assert.Equal([1L, 4L], traffic.All().Select(each => each.Value[DeliveryEvent.Delivered]));
    }
}
