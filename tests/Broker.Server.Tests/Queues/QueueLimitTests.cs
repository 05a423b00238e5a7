using Broker.Client;
using Broker.Protocol;
using Broker.Server.Queues.State;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Queues;

[Trait("Tier", "Default")]
public sealed class QueueLimitTests
{
    private const int HeapBytes = 32 << 20;

    [Fact(Timeout = 60_000)]
    public async Task A_full_broker_budget_pauses_only_queues_with_much_state_until_it_is_freed()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using TestCluster cluster = await StartAsync(token);
        await using BrokerClient client = await cluster.ConnectAsync(token);

        // A queue of 24,000 jobs that back off fits in its partition's 65,536 entries, but two exceed the broker's.
        await FragmentAsync("first");
        TestQueue second = await FragmentAsync("second");
        using ShareWorker paused = await second.JoinAsync();
        Assert.Empty((await paused.FetchAsync(maxWaitMs: 100)).AcquiredRecords);
        Assert.Contains(cluster[1].Node.Host!.Health.Current(), each => each.Kind == "queue_saturated");
        var waiting = paused.ReceiveAsync(1);

        TestQueue small = await TestQueue.CreateAsync(cluster, "small");
        await small.ProduceAsync(default, "flows");
        using ShareWorker other = await small.JoinAsync();
        Assert.Equal("flows", (await other.ReceiveAsync(1))[0].Value);

        await client.Admin.DeleteTopicAsync("first", token);
        Assert.Equal("job", (await waiting)[0].Value);

        async Task<TestQueue> FragmentAsync(string name)
        {
            TestQueue queue = await TestQueue.CreateAsync(
                cluster, name, "share.retry.backoff.ms=300000", "share.retry.overtaking.enable=true");
            using ShareWorker worker = await queue.JoinAsync();
            for (int i = 0; i < 24; i++)
                await queue.ProduceAsync(default, [.. Enumerable.Repeat("job", 2_000)]);
            while ((await worker.FetchAsync(2_000)).AcquiredRecords is [var range])
            {
                AcknowledgeType[] types =
                [
                    .. Enumerable.Range(0, (int)(range.LastOffset - range.FirstOffset + 1))
                        .Select(i => i % 2 == 0 ? AcknowledgeType.Release : AcknowledgeType.Accept),
                ];
                Assert.Equal(ErrorCode.None, await worker.AcknowledgeAsync(range.FirstOffset, range.LastOffset, types));
            }

            return queue;
        }
    }

    [Fact(Timeout = 60_000)]
    public async Task A_backlog_that_exceeds_its_index_drains_in_order()
    {
        await using TestCluster cluster = await StartAsync(TestContext.Current.CancellationToken);
        TestQueue queue =
            await TestQueue.CreateAsync(cluster, "jobs", "share.ordering=key", "share.priority.enable=true");

        // Each key takes an entry, and the index may have 32,768.
        foreach (string[] keys in Enumerable.Range(0, 40_000).Select(i => $"{i}").Chunk(2_000))
            await queue.ProduceAsync(default, keys);
        await queue.ProduceAsync(default, "urgent broker-priority=9", "0");
        using ShareWorker holder = await queue.JoinAsync(), worker = await queue.JoinAsync();
        Assert.Equal("0", (await holder.ReceiveAsync(1))[0].Value);

        long accepted = 0;
        while ((await worker.FetchAsync(2_000)).AcquiredRecords is [var range])
        {
            await worker.AcknowledgeAsync(range.FirstOffset, range.LastOffset, AcknowledgeType.Accept);
            accepted += range.LastOffset - range.FirstOffset + 1;
        }

        Assert.Equal(40_000, accepted);
        await holder.AcknowledgeAsync(0, 0, AcknowledgeType.Accept);
        Assert.Equal(40_001, (await worker.ReceiveAsync(1))[0].Offset);
    }

    [Fact(Timeout = 60_000)]
    public async Task Queues_whose_indexes_are_full_leave_another_its_priorities()
    {
        await using TestCluster cluster = await StartAsync(TestContext.Current.CancellationToken);
        foreach (string name in (string[])["first", "second"])
        {
            using ShareWorker worker = await FillAsync(name, 40_000);
            Assert.Equal("0", (await worker.ReceiveAsync(1))[0].Value);
        }

        using ShareWorker other = await FillAsync("other", 4_000);
        Assert.Equal("urgent", (await other.ReceiveAsync(1))[0].Value);

        async Task<ShareWorker> FillAsync(string name, int groups)
        {
            TestQueue queue =
                await TestQueue.CreateAsync(cluster, name, "share.ordering=key", "share.priority.enable=true");
            foreach (string[] keys in Enumerable.Range(0, groups).Select(i => $"{i}").Chunk(2_000))
                await queue.ProduceAsync(default, keys);
            await queue.ProduceAsync(default, "urgent broker-priority=9");
            return await queue.JoinAsync();
        }
    }

    [Theory]
    [InlineData(1 << 20, 1L << 30)]
    [InlineData(1 << 30, 7L << 30)]
    public void Finished_jobs_behind_an_unfinished_one_have_a_bound(long limit, long exempt) => Assert.Equal(
        exempt, new Server.Partitions.QueueProgress(new(0), new(1000), 999).ExemptBytes(1L << 40, limit));

    [Fact]
    public void A_partition_at_its_budget_fits_a_peer_frame()
    {
        const int Sample = 1_000;
        var ledger = new ShareLedger(0);
        for (long i = 1; i <= Sample; i++)
            ledger.Set(i << 41, (i << 41) + (1L << 40), new(RecordStatus.Available, short.MaxValue, 1L << 44));
        long runs = (ShareBudget.MaxPartitionEntries / 2)
            + (Server.Queues.ShareReplica.MaxGroups * 6 / 5 * ShareBudget.GuaranteedEntries);
        Assert.InRange(LedgerCodec.Replace("g", ledger).Length * runs / Sample, 1, 48 << 20);
    }

    [Fact(Timeout = 60_000)]
    public async Task State_from_a_fetch_without_heartbeats_can_be_listed_and_deleted()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using TestCluster cluster = await StartAsync(token);
        await using BrokerClient client = await cluster.ConnectAsync(token);
        TestQueue queue = await TestQueue.CreateAsync(cluster, "jobs");
        await queue.ProduceAsync(1);
        using ShareWorker worker = await queue.JoinAsync();
        await worker.ReceiveAsync(1);
        Assert.Single(await client.Queues.ListOffsetsAsync("jobs", token));
        await client.Queues.DeleteAsync("jobs", token);
        Assert.Equal(ErrorCode.InvalidRecordState, await worker.AcknowledgeAsync(0, 0, AcknowledgeType.Accept));

        using var invalid = new ShareWorker(await queue.ConnectAsync(), " ", "m", queue.Id);
        Assert.Equal(ErrorCode.InvalidRequest, (await invalid.FetchAsync()).ErrorCode);
    }

    private static Task<TestCluster> StartAsync(CancellationToken token) =>
        TestCluster.StartAsync(
            new TestClusterOptions
            {
                Brokers = 1,
                ConfigureEnvironment = (_, environment) => environment with { Limits = new(HeapBytes, 4096) },
            },
            token);
}
