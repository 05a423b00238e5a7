using Broker.Model;
using Broker.Protocol.Admin;
using Broker.Simulation.Tests.Worlds.Clusters;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Memory;

[Trait("Tier", "Default")]
public sealed class IdleQueueTests
{
    private const int Queues = 48;

    [Fact]
    public void The_budgets_cover_the_heap_of_idle_queues()
    {
        using var world = new RoutedWorld();
        BrokerSeat seat = world.World.Seats[0];
        (long Heap, long Counted) before = AddQueues("first");
        (long Heap, long Counted) after = AddQueues("second");

        long counted = (after.Counted - before.Counted) / Queues;
        Assert.InRange((after.Heap - before.Heap) / Queues, counted / 2, counted);

        (long Heap, long Counted) AddQueues(string prefix)
        {
            Task<CreateQueueResponse>[] creations = [.. Enumerable.Range(0, Queues).Select(
                i => world.Start(new BrokerId(1), QueueOperations.Create, new($"{prefix}-{i}", 1, 3)))];
            Assert.All(creations, creation => Assert.True(world.Finish(creation).Created));
            world.World.RunFor(TimeSpan.FromSeconds(40));
            return (LeakTests.CensusOf(seat).Sizes.Sum(each => each.Bytes), seat.Node!.Budgets!.All[0].Used);
        }
    }
}
