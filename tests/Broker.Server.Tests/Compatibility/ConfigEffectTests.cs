using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Server.Tests.Node;
using Xunit;
using static Broker.Server.Tests.Compatibility.ConfigRequests;

namespace Broker.Server.Tests.Compatibility;

public sealed class ConfigEffectTests
{
    private const string Topic = "t";

    [Fact]
    public async Task A_small_idle_log_is_compacted()
    {
        await using NodeCluster cluster = await NodeCluster.StartAsync(1, "--log.cleaner.backoff.ms=50");
        using KafkaClient client = await CreateAsync(
            cluster, 1, "flushed", "cleanup.policy=compact", "segment.bytes=1000");
        await WriteAsync(client, 20, 100);
        await WireCluster.UntilAsync(() => FirstOffsetAsync(client), first => first > 0);
    }

    [Fact]
    public async Task The_maximum_lag_compacts_the_active_segment_whatever_the_dirty_ratio()
    {
        await using NodeCluster cluster = await NodeCluster.StartAsync(3, "--log.cleaner.backoff.ms=50");
        using KafkaClient client = await CreateAsync(
            cluster, 3, "flushed", "cleanup.policy=compact", "max.compaction.lag.ms=200",
            "min.cleanable.dirty.ratio=1");
        foreach (int last in (int[])[4, 9])
        {
            await WriteAsync(client, 5, 100);
            await WireCluster.UntilAsync(() => FirstOffsetAsync(client), first => first == last);
        }
    }

    [Theory]
    [InlineData("flush.messages=1", 1)]
    [InlineData("flush.messages=3", 3)]
    [InlineData("flush.ms=0", 1)]
    public async Task A_relaxed_topic_flushes_at_its_limit(string limit, int records)
    {
        await using NodeCluster cluster = await NodeCluster.StartAsync(1);
        using KafkaClient client = await CreateAsync(cluster, 1, "relaxed", limit);
        await WriteAsync(client, 1, 10);
        int before = cluster.Nodes[0].Files.Flushes;
        await WriteAsync(client, 10 * records, 10);
        Assert.InRange(cluster.Nodes[0].Files.Flushes - before, 10, int.MaxValue);
    }

    [Theory]
    [InlineData("leader")]
    [InlineData("follower")]
    public async Task A_throttle_holds_back_a_new_replica_but_not_those_in_sync(string side)
    {
        await using NodeCluster cluster = await NodeCluster.StartAsync(3);
        using KafkaClient client = await CreateAsync(
            cluster, 2, "flushed", $"{side}.replication.throttled.replicas=0:1,0:2,0:3");
        await client.AlterAsync(OfBroker, "", $"{side}.replication.throttled.rate=1");
        await WriteAsync(client, 4, 600_000);
        var move = new AlterPartitionReassignmentsRequest
        {
            Topics = { new() { Name = Topic, Partitions = { new() { Replicas = [new(1), new(2), new(3)] } } } },
        };
        Assert.Equal(ErrorCode.None, (await client.AskAsync(move, 0)).Responses[0].Partitions[0].ErrorCode);

        // At this rate the move would take weeks.
        await Task.Delay(TimeSpan.FromSeconds(1), TestContext.Current.CancellationToken);
        Assert.Equal(2, cluster.Topic(Topic)!.Partitions[0].InSync.Length);
        await client.AlterAsync(OfBroker, "", $"{side}.replication.throttled.rate=20000000");
        await cluster.UntilInSyncAsync(Topic, 3);
    }

    private static async Task<KafkaClient> CreateAsync(
        NodeCluster cluster, int replicas, string durability, params string[] configs)
    {
        await cluster.CreateTopicAsync(Topic, 1, replicas, 1, durability);
        NodeUnderTest leader = await cluster.UntilLedAsync(Topic);
        KafkaClient client = await KafkaClient.ConnectAsync(leader.Address);
        await client.AlterAsync(OfTopic, Topic, [.. configs, $"{TopicConfigTable.RetentionMs}=-1"]);
        await NodeCluster.UntilAsync(
            () => leader.Current!.SettingsOf(new(cluster.Topic(Topic)!.Id, 0))?.RetentionMs == -1,
            "the leader uses the configs");
        return client;
    }

    /// <summary>One record per batch, all with the same key.</summary>
    private static async Task WriteAsync(KafkaClient client, int records, int bytes)
    {
        using var batch = new RecordBatchBuilder();
        batch.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), [1], new byte[bytes]);
        ProduceRequest request = WireCluster.Produce(Topic, ProducerId.None, -1, -1);
        request.TopicData[0].PartitionData[0].Records = batch.Build(ProducerId.None, -1, -1).ToArray();
        for (int i = 0; i < records; i++)
        {
            Assert.Equal(ErrorCode.None, await NodeCluster.AskUntilLedAsync(
                async () => TopicClient.AnswerIn(await client.AskAsync(request, 9)).ErrorCode));
        }
    }

    private static async Task<long> FirstOffsetAsync(KafkaClient client)
    {
        var fetch = new FetchRequest
        {
            Topics = { new() { Topic = Topic, Partitions = { new() { PartitionMaxBytes = 1000 } } } },
        };
        ReadOnlyMemory<byte> records = (await client.AskAsync(fetch, 11)).Responses[0].Partitions[0].Records.Memory;
        return records.IsEmpty ? -1 : RecordBatchHeader.Read(records.Span).BaseOffset.Value;
    }
}
