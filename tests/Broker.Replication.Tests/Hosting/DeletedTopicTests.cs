using Broker.Model;
using Xunit;

namespace Broker.Replication.Tests.Hosting;

public sealed class DeletedTopicTests
{
    [Fact]
    public async Task A_replica_that_has_moved_away_keeps_its_vote_until_its_topic_is_deleted()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        TestBroker broker = cluster.Brokers[0];
        await cluster.ProposeAsync(1, 1);
        PartitionId moved = TestCluster.Group();
        await broker.Host.StopAsync(moved, delete: false);
        await broker.Host.ForgetLogAsync(moved);

        broker.Host.ForgetTopics(topic => topic != moved.Topic);
        Assert.Equal([moved], broker.Journal.Groups());

        broker.Host.ForgetTopics(topic => topic == moved.Topic);
        Assert.Empty(broker.Journal.Groups());
    }
}
