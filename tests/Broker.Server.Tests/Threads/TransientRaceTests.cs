using Broker.Interleaving;
using Broker.Metadata;
using Broker.Protocol.Records;
using Broker.Server.Budgets;
using Broker.Server.Configuration;
using Broker.Server.Queues;
using Broker.Server.Queues.Consumers;
using Broker.Server.Queues.Transient;
using Broker.Server.Tests.Discarding;
using Broker.Server.Tests.Handlers;
using Broker.Storage;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.Server.Tests.Threads;

[Collection(nameof(Interleavings))]
public sealed class TransientRaceTests
{
    private static readonly QueueRules Plain = ClusterImage.Empty
        .QueueOf(new("/", "q") { Id = new(new(1, 0, 0, new byte[8])), Owner = new(1) }).Rules;
    private static readonly ConsumerIdentity Consumer = new(ConsumerLifetime.Session);

    [Fact]
    public void A_queue_either_takes_a_new_consumer_or_deletes_itself() => Interleavings.Explore(async run =>
    {
        (bool isAttached, bool isDeleted) = (false, false);
        TransientQueue queue = Create(run, Plain with { AutoDeletes = true }, new(1 << 20), () => isDeleted = true);
        queue.TryAttach("first", Consumer, default);
        await run.Together(
            () =>
            {
                queue.Share.Release("first");
                queue.Touch();
            },
            () => isAttached = queue.TryAttach("second", Consumer, default));
        Assert.NotEqual(isAttached, isDeleted);
    });

    [Fact]
    public void Only_one_of_two_exclusive_consumers_attaches() => Interleavings.Explore(async run =>
    {
        (bool first, bool second) = (false, false);
        TransientQueue queue = Create(run, Plain, new(1 << 20), () => { });
        await run.Together(
            () => first = queue.TryAttach("first", Consumer with { IsExclusive = true }, default),
            () => second = queue.TryAttach("second", Consumer with { IsExclusive = true }, default));
        Assert.NotEqual(first, second);
    });

    [Fact]
    public void A_deleted_queue_keeps_no_memory() => Interleavings.Explore(async run =>
    {
        var memory = new MemoryBudget(1000);
        TransientQueue queue = Create(run, Plain, memory, () => { });
        using var builder = new RecordBatchBuilder();
        builder.Append(0, null, new byte[100]);
        byte[] batch = builder.Build().ToArray();
        await queue.AppendAsync(batch);
        Assert.NotEqual(0, memory.Used);
        await run.Together(
            queue.Close,
            () => Assert.True(queue.AppendAsync(batch).AsTask().IsCompletedSuccessfully),
            () => queue.Share.Update(machine => machine.Cuts.Purge(1)));
        Assert.Equal(0, memory.Used);
    });

    private static TransientQueue Create(Run run, QueueRules rules, MemoryBudget memory, Action unused)
    {
        var bench = new LeaderBench(run);
        var resources = new QueueResources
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
            Budgets = new StateBudgets(),
        };
        SpillFiles files = new(null!, "", bench.Reads, memory, resources.Discards.Log, NullLogger.Instance);
        return new("q", rules, files, resources, _ => unused());
    }
}
