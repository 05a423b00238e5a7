using Broker.Client;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Server.Tests.Node;
using Broker.Testing;
using Xunit;
using static Broker.Server.Queues.State.AcknowledgeType;

namespace Broker.Server.Tests.Queues;

/// <summary>Share state beside retention, compaction and reassignment.</summary>
[Trait("Tier", "Default")]
public sealed class QueueCleanupTests
{
    private const string SmallSegments = "segment.bytes=1048576";

    private static readonly string Filler = new('x', 400_000);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact(Timeout = 90_000)]
    public async Task Compaction_keeps_the_state_and_its_gaps_are_skipped()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using TestCluster cluster = await StartAsync(1);
        TestQueue queue = await TestQueue.CreateAsync(
            cluster, "jobs", SmallSegments, "cleanup.policy=compact", "min.cleanable.dirty.ratio=0");
        await queue.ProduceAsync(default, "a", "accepted", "b", "c", "d");
        using (ShareWorker before = await queue.JoinAsync())
        {
            await before.ReceiveAsync(2);
            Assert.Equal(ErrorCode.None, await before.AcknowledgeAsync(0, 1, Release, Accept));
        }

        await queue.ProduceAsync(default, "c");
        await queue.ProduceAsync(default, "a", "c");
        await FillAsync(queue);
        while (RecordBatchHeader.Read((await ReadAsync(queue)).Records.Memory.Span).RecordCount == 5)
            await Task.Delay(20, token);
        await cluster[1].KillAsync();
        await cluster.HealAsync(token);

        using ShareWorker worker = await queue.JoinAsync();
        Assert.Equal([2, 4, 6, 7], (await worker.ReceiveAsync(4)).Select(record => record.Offset));
    }

    [Fact(Timeout = 90_000)]
    public async Task Retention_keeps_a_pending_dead_letter_until_it_is_written()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using TestCluster cluster = await StartAsync(1);
        await using BrokerClient client = await cluster.ConnectAsync(token);
        await cluster.CreateTopicAsync("dead", 1, token);
        TestQueue queue = await TestQueue.CreateAsync(
            cluster, "jobs", SmallSegments, "errors.deadletterqueue.topic.name=dead");
        await client.Admin.DeleteTopicAsync("dead", token);
        await FillAsync(queue);
        await queue.ProduceAsync(default, "poison");
        await FillAsync(queue);
        using ShareWorker worker = await queue.JoinAsync();
        long poison = (await worker.ReceiveAsync(5))[^1].Offset;
        await worker.AcknowledgeAsync(0, poison - 1, Accept);
        await worker.AcknowledgeAsync(poison, poison, Reject);

        var retention = new Dictionary<string, string?> { ["retention.ms"] = "1" };
        await client.Admin.AlterTopicConfigsAsync("jobs", retention, [], token: token);
        await UntilDeletedAsync(queue, 0);
        using ShareWorker reader = await (await TestQueue.CreateAsync(cluster, "dead")).JoinAsync();
        Assert.Equal("poison", (await reader.ReceiveAsync(1))[0].Value);
        await UntilDeletedAsync(queue, poison);
    }

    [Fact(Timeout = 90_000)]
    public async Task A_reassigned_partition_takes_its_state_along_and_the_old_leader_names_the_new_one()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using TestCluster cluster = await StartAsync(2);
        await using BrokerClient client = await cluster.ConnectAsync(token);
        TestQueue queue = await TestQueue.CreateAsync(cluster, "jobs", SmallSegments, "min.insync.replicas=1");
        await MoveAsync(1);
        await FillAsync(queue);
        await queue.ProduceAsync(3);
        using ShareWorker before = await queue.JoinAsync();
        await before.ReceiveAsync(6);
        Assert.Equal(ErrorCode.None, await before.AcknowledgeAsync(4, 5, Release, Accept));

        // The new replica cannot replay the deleted prefix, so it installs a snapshot.
        await client.Admin.DeleteRecordsAsync(new TopicPartition("jobs", 0), new Offset(4), token);
        await MoveAsync(2);
        using ShareWorker after = await queue.JoinAsync();
        Assert.Equal([("v0", 2), ("v2", 1)], (await after.ReceiveAsync(2)).Select(each => (each.Value, each.Count)));
        ShareFetchResponse refused;
        do
            refused = await before.Connection.AskAsync(before.NextFetch(), 2);
        while (refused.NodeEndpoints.Count == 0);
        Assert.Equal(new BrokerId(2), refused.Responses[0].Partitions[0].CurrentLeader.LeaderId);
        Assert.Equal(cluster[2].Address.Port, refused.NodeEndpoints[0].Port);

        async Task MoveAsync(int broker)
        {
            await client.Admin.ReassignAsync("jobs", 0, [new BrokerId(broker)], token);
            while ((await client.Admin.ListReassignmentsAsync(token)).Count > 0)
                await Task.Delay(20, token);
        }
    }

    private static Task<TestCluster> StartAsync(int brokers) => TestCluster.StartAsync(
        new TestClusterOptions
        {
            Brokers = brokers,
            Settings = { ["log.retention.check.interval.ms"] = "50", ["log.cleaner.backoff.ms"] = "50" },
        },
        Token);

    private static async Task FillAsync(TestQueue queue)
    {
        for (int i = 0; i < 4; i++)
            await queue.ProduceAsync(default, Filler);
    }

    private static async Task UntilDeletedAsync(TestQueue queue, long offset)
    {
        while ((await ReadAsync(queue)).LogStartOffset <= offset)
            await Task.Delay(20, Token);
    }

    private static async Task<FetchResponse.PartitionData> ReadAsync(TestQueue queue)
    {
        var request = new FetchRequest { MaxBytes = 1 };
        request.Topics.Add().Topic = queue.Name;
        request.Topics[0].Partitions.Add().PartitionMaxBytes = 1;
        using KafkaClient client = await queue.ConnectAsync();
        return (await client.AskAsync(request, 11)).Responses[0].Partitions[0];
    }
}
