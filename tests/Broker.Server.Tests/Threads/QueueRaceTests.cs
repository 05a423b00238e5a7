using System.Collections.Concurrent;
using Broker.Interleaving;
using Broker.Protocol;
using Broker.Server.Budgets;
using Broker.Server.Configuration;
using Broker.Server.Partitions;
using Broker.Server.Queues;
using Broker.Server.Queues.Consumers;
using Broker.Server.Queues.State;
using Broker.Server.Services.Fetching;
using Broker.Server.Tests.Discarding;
using Broker.Server.Tests.Handlers;
using Broker.Storage;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.Server.Tests.Threads;

[Collection(nameof(Interleavings))]
public sealed class QueueRaceTests
{
    private const int Records = 3;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Workers_accept_each_record_once(bool locksExpire) => Interleavings.Explore(async run =>
    {
        var bench = new LeaderBench(run);
        var budgets = new StateBudgets();
        (ShareReplica replica, SharePartition share) = await LeadAsync(bench, budgets);
        var memory = new MemoryBudget(1 << 24);
        ConcurrentQueue<long> accepted = [];
        await bench.CommitUntil(Task.WhenAll(Enumerable.Range(0, Records)
            .SelectMany(i => (Task[])[run.Start(() => bench.ProduceAsync()), run.Start(() => WorkAsync($"m{i}"))])));

        Assert.Equal([0L, 1L, 2L], accepted.Order());
        Assert.Equal(Records, share.Start);
        await run.Together(replica.Close, share.Maintain, () => run.Time.Advance(TimeSpan.FromMinutes(1)));
        run.WaitUntilIdle();
        Assert.Equal((0L, 0L, 0L), (memory.Used, budgets.ShareState.Used, budgets.SharePartitions.Used));

        async Task WorkAsync(string member)
        {
            long offset = await ReceiveAsync(share, member, memory);
            if (locksExpire)
                run.Time.Advance(TimeSpan.FromMinutes(1));
            while (share.Acknowledge(member, [new(offset, offset, AcknowledgeType.Accept)]).Code != ErrorCode.None)
            {
                Assert.True(locksExpire);
                offset = await ReceiveAsync(share, member, memory);
            }

            Assert.True(await share.Flush());
            accepted.Enqueue(offset);
        }
    }, seeds: 60);

    [Fact]
    public void Only_one_of_the_competing_consumers_acquires() => Interleavings.Explore(CompeteAsync, seeds: 100);

    /// <summary>Two exclusive consumers claim the partition while an ordinary one starts to acquire.</summary>
    internal static async Task CompeteAsync(Run run)
    {
        var bench = new LeaderBench(run);
        (ShareReplica replica, SharePartition share) = await LeadAsync(bench, new StateBudgets());
        PartitionConsumers consumers = share.Consumers;
        ConcurrentQueue<string> acquiring = [];

        // The first read of the config takes so many steps that the ordinary consumer would always come last.
        Assert.False(share.Config.HasSingleActiveConsumer);
        await bench.CommitUntil(run.Together(() => Fetch("a", true), () => Fetch("b", true), () => Fetch("c", false)));

        Assert.Single(acquiring);
        replica.Close();

        void Fetch(string member, bool isExclusive)
        {
            var presence = consumers.Enter(member, new(ConsumerLifetime.Session, isExclusive), default);
            if (isExclusive && consumers.Reserve(new(member, true, true), expected: null, 1) is { } version)
                consumers.Confirm(version);
            if (consumers.Admits(presence, begins: true))
                acquiring.Enqueue(member);
        }
    }

    private static async Task<(ShareReplica, SharePartition)> LeadAsync(LeaderBench bench, StateBudgets budgets)
    {
        var replica = new ShareReplica(bench.Partition, "jobs", new QueueResources
        {
            Cluster = new FakeCluster(),
            Options = new(LeaderBench.Options),
            Discards = OpenGate.Of(LeaderBench.Options, bench.Deadlines.Time),
            Limits = ResourceLimits.Unlimited,
            Deadlines = bench.Deadlines,
            Decompression = bench.Reads,
            DeadLetters = null!,
            Traffic = new QueueTraffic(10, "other"),
            Logger = NullLogger.Instance,
            Budgets = budgets,
        });
        bench.Lead(replica);
        replica.Find("workers", create: true, out SharePartition? found);
        SharePartition share = found!;
        await bench.CommitUntil(share.Replace(0));
        return (replica, share);
    }

    private static async Task<long> ReceiveAsync(SharePartition share, string member, MemoryBudget memory)
    {
        var delivery = new ShareDelivery(member, memory);
        var wait = new FetchWait();
        share.BeginFetch(delivery.Acquisition, wait);
        while (delivery.Ranges.Count == 0)
        {
            share.Store.Partition!.Watch(wait);
            PartitionFault fault = await share.Reader.AcquireAsync(delivery, 1, 1 << 20, completesBatch: false);
            if (delivery.Ranges.Count == 0 && fault != PartitionFault.Busy)
                await wait.WaitAsync();
            share.Store.Partition!.Unwatch(wait);
        }

        share.EndFetch(delivery.Acquisition, wait);
        long offset = delivery.Ranges[0].First;
        delivery.Clear();
        return offset;
    }
}
