using Broker.Protocol;
using Broker.Server.Routing;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;

namespace Broker.Simulation.Tests.Worlds.Clusters;

[Trait("Tier", "Default")]
public sealed class RoutedLengthLimitTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void One_write_fills_a_queue_exactly_to_its_length_limit(int waiting)
    {
        using var world = new QueueWorld(1, "broker.backlog.max.records=10");
        world.Brokers.Produce(world.Entry, world.Queue, Enumerable.Repeat("old", waiting));
        ProduceResult[] results = world.Brokers.Run(
            world.Entry, () => world.Open().ProduceAsync(world.Queue, Records(Enumerable.Repeat("new", 15))));
        Assert.Equal(
            Enumerable.Range(waiting, 15).Select(at => at < 10 ? ErrorCode.None : ErrorCode.PolicyViolation),
            results.Select(result => result.Error?.Code ?? ErrorCode.None));
    }
}
