using Broker.Server.Tests.Node;
using Broker.Storage;
using Xunit;

namespace Broker.Server.Tests;

[Trait("Tier", "Default")]
public sealed class CatchUpReadTests
{
    private const int Readmitted = 3105;

    [Fact]
    public async Task Consumers_that_compete_for_read_aheads_each_get_every_record_in_order()
    {
        await using NodeCluster cluster =
            await NodeCluster.StartWithoutTailCacheAsync(1, "--fetch.max.bytes=1024");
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

    [Fact]
    public async Task A_segment_that_is_truncated_under_large_reads_is_repaired_and_no_record_is_lost()
    {
        await using NodeCluster cluster = await NodeCluster.StartWithoutTailCacheAsync(3);
        await cluster.CreateTopicAsync("orders", partitions: 1, replicas: 3, minInSync: 2);
        using var producer = new TopicClient(cluster, "orders");
        await producer.ProduceAsync(new string('a', 200_000), 50);
        await cluster.UntilInSyncAsync("orders", 3);
        string directory = cluster.DirectoryOf(await cluster.UntilLedAsync("orders"), "orders");
        using var files = new PosixFileSystem();
        using IFile segment = files.Open(Directory.GetFiles(directory, "*.log").Single(), FileMode.Open);
        segment.Flush();
        segment.DropCacheBehind(0, 1 << 30);
        await Task.WhenAll(ReadAsync(), ReadAsync());

        Task readers = Task.WhenAll(ReadAsync(), ReadAsync(), ReadAsync());
        segment.SetLength(segment.Length / 2);
        await readers;

        // The readers may have been ahead of the truncation.
        await ReadAsync();
        await NodeCluster.UntilAsync(() => cluster.Log.Contains(Readmitted), "the replica is repaired");

        async Task ReadAsync()
        {
            using var consumer = new TopicClient(cluster, "orders");
            IReadOnlyList<string> values = await consumer.ReadAllAsync();
            Assert.All(producer.Acknowledged, one => Assert.True(one.Value == values[(int)one.Key]));
        }
    }
}
