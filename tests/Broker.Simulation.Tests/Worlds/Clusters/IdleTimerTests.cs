using Broker.Simulation.Time;
using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>Every timer that fires wakes threads. A new poller must wait for an event, or use SharedTick.</summary>
[Trait("Tier", "Default")]
public sealed class IdleTimerTests
{
    private const int Brokers = 3;
    private const int Seconds = 30;

    /// <summary>The timers of an idle broker, per second. Other owners have none.</summary>
    private static readonly Dictionary<string, double> Allowed = new()
    {
        ["TickClock"] = 20,

        // The simulator's retention check interval is no multiple of the tick, unlike the default.
        ["QueueCleaner"] = 3.5,
        ["RetentionKeeper"] = 3.5,
    };

    [Fact]
    public void An_idle_broker_has_only_the_listed_timers()
    {
        TimerCensus census = new();
        ClusterWorld world = new(1, new WorldOptions { Brokers = Brokers, HasNemesis = false, HasClients = false });
        world.Queue.Census = census;
        world.StartAll();
        world.RunFor(TimeSpan.FromSeconds(20));
        Assert.True(world.AllReady());

        census.Fired.Clear();
        world.RunFor(TimeSpan.FromSeconds(Seconds));

        Assert.Contains("TickClock", census.Fired.Keys);
        Assert.All(census.Fired, each =>
            Assert.InRange(each.Value, 0, Allowed.GetValueOrDefault(each.Key) * Brokers * (Seconds + 2)));
    }
}
