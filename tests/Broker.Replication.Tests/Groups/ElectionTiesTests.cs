using Broker.Model;
using Xunit;

namespace Broker.Replication.Tests.Groups;

public sealed class ElectionTiesTests
{
    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(6)]
    public void The_partitions_that_one_broker_leads_are_split_about_evenly(int brokers)
    {
        for (int seed = 0; seed < 20; seed++)
        {
            TopicId topic = TopicId.New(new Random(seed));
            int higher = Enumerable.Range(0, 20).Count(i => ElectionTies.GoToHigherId(new(topic, i * brokers)));
            Assert.InRange(higher, 7, 13);
        }
    }
}
