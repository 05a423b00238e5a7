using Broker.Simulation.Tests.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Channels;

[Trait("Tier", "Default")]
public sealed class DeadLetterExchangeTests
{
    [Theory]
    [InlineData("at-least-once", "a b")]
    [InlineData("at-most-once", "b")]
    public void Only_an_at_least_once_queue_keeps_a_dead_letter_until_a_queue_is_bound(string strategy, string expected)
    {
        using var world = new RoutedWorld();
        ChannelClient client = new(world, 0);
        client.Declare("dead", isDurable: true);
        client.Declare(
            "q", true, ("x-queue-type", "quorum"), ("x-overflow", "reject-publish"), ("x-message-ttl", 10),
            ("x-dead-letter-exchange", "amq.fanout"), ("x-dead-letter-strategy", strategy));
        client.Send("q", "a");
        world.World.RunFor(TimeSpan.FromSeconds(5));

        client.BindFanout("dead");
        client.Send("q", "b");
        world.World.RunFor(TimeSpan.FromSeconds(5));

        Assert.Equal(expected, client.Drain("dead"));
    }
}
