using Broker.Server.Monitoring;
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
}
