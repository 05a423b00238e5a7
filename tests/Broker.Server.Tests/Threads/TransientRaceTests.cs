using Broker.Interleaving;
using Broker.Server.Routing.Operations;
using Broker.Server.Routing.Transient;
using Broker.Storage;
using Xunit;

namespace Broker.Server.Tests.Threads;

[Collection(nameof(Interleavings))]
public sealed class TransientRaceTests
{
    private static readonly Guid First = new(1, 0, 0, new byte[8]);
    private static readonly Guid Second = new(2, 0, 0, new byte[8]);
    private static readonly PollLimits One = new(1, 1000, TimeSpan.Zero);

    private static TransientMessage Message => new(new byte[100], 1, 0, null);

    [Fact]
    public void A_message_survives_the_end_of_the_consumer_that_waits_for_it() => Interleavings.Explore(async run =>
    {
        var queue = new TransientQueue(new(First), new(1 << 20), run.Time, _ => { });
        TransientQueue.Receive leaving = queue.BeginReceive(First, One), staying = queue.BeginReceive(Second, One);
        await run.Together(() => queue.Append([Message]), () => queue.End(leaving), () => queue.Release(First));
        await staying.Done.Task;
        Assert.Equal(leaving.Ranges.Count, Assert.Single(staying.Ranges).DeliveryCount);
    });

    [Fact]
    public void A_queue_either_takes_a_new_consumer_or_deletes_itself() => Interleavings.Explore(async run =>
    {
        (bool isAttached, bool isDeleted) = (false, false);
        TransientQueue queue = new(new(First) { AutoDeletes = true }, new(1 << 20), run.Time, _ => isDeleted = true);
        queue.TryAttach(First, isExclusive: false);
        await run.Together(() => queue.Detach(First), () => isAttached = queue.TryAttach(Second, isExclusive: false));
        Assert.NotEqual(isAttached, isDeleted);
    });

    [Fact]
    public void A_deleted_queue_keeps_no_memory_and_no_waiter() => Interleavings.Explore(async run =>
    {
        var memory = new MemoryBudget(1000);
        TransientQueue queue = new(new(First) { TtlMs = 1, HasDeadLetterExchange = true }, memory, run.Time, _ => { });
        Assert.NotNull(queue.Append([Message, Message]));
        Assert.Null(queue.Append([Message, Message, Message]));
        Task waiting = run.Start(() => queue.BeginReceive(First, One).Done.Task);
        await run.Together(
            queue.Close,
            () => queue.Append([Message]),
            () => run.Time.Advance(TimeSpan.FromSeconds(1)),
            () => queue.FinishLetters(queue.TakeLetters()?.Count ?? 0));
        await waiting;
        Assert.Equal(0, memory.Used);
    });
}
