using Broker.Server.Tests.Node;
using Xunit;

namespace Broker.Server.Tests;

[Trait("Tier", "Default")]
public sealed class CatchUpReadTests
{
    [Fact]
    public async Task Consumers_that_compete_for_read_aheads_each_get_every_record_in_order()
    {
        await using NodeCluster cluster =
            await NodeCluster.StartAsync(1, "--tail.cache.bytes=0", "--fetch.max.bytes=1024");
        await cluster.CreateTopicAsync("orders", partitions: 1, replicas: 1, minInSync: 1);
        using var producer = new TopicClient(cluster, "orders");
        string prefix = new('a', 300);
        await producer.ProduceAsync(prefix, 100);

        await Task.WhenAll(Enumerable.Range(0, 8).Select(async _ =>
        {
            using var consumer = new TopicClient(cluster, "orders");
            Assert.Equal(Enumerable.Range(0, 100).Select(i => $"{prefix} {i}"), await consumer.ReadAllAsync());
        }));
    }
}
