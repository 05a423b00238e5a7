using Broker.Model;
using Broker.Simulation.Worlds.Replicas;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Replicas;

/// <summary>Stalls of whole brokers, in simulated time.</summary>
public sealed class OverloadTests
{
    private static readonly TimeSpan OrdinaryFailover = TimeSpan.FromMilliseconds(2000);

    [Fact]
    public void Brokers_that_stall_repeatedly_keep_their_leader() => Searches.Run(3, seed =>
    {
        using Scenario scenario = Overloaded(seed);
        Term term = scenario.Term;
        for (int round = 0; round < 4; round++)
        {
            // Even rounds stall an active group, odd rounds a hibernating one.
            scenario.Store(1);
            scenario.For(round % 2 * 4000);
            Stall(scenario, 1500, [scenario.Leader!]);
            Stall(scenario, 1500, scenario.Followers);
            Assert.Equal(term, scenario.Term);
        }

        scenario.EndsWell();
    });

    [Fact]
    public void The_backoff_does_not_delay_failover_after_kills() => Searches.Run(3, seed =>
    {
        using Scenario scenario = Overloaded(seed);
        for (int round = 0; round < 4; round++)
        {
            ReplicaSeat old = scenario.Leader!;
            old.Kill();
            scenario.Until(() => scenario.Leader is not null, OrdinaryFailover);
            old.Start();
            scenario.For(2000);
        }
    });

    [Fact]
    public void The_backoff_decays_and_partitions_do_not_raise_it() => Searches.Run(3, seed =>
    {
        using Scenario scenario = Overloaded(seed);
        scenario.For(60_000);
        for (int round = 0; round < 4; round++)
        {
            ReplicaSeat old = scenario.Leader!;
            scenario.Isolate(old);
            scenario.Until(() => scenario.Leader is { } leader && leader != old, OrdinaryFailover);
            scenario.World.Network.MendAll();
            scenario.For(3000);
        }
    });

    private static Scenario Overloaded(int seed)
    {
        var scenario = new Scenario(seed);
        scenario.Store(1);
        Term term = scenario.Term;
        Stall(scenario, 10_000, scenario.Seats);
        Stall(scenario, 1500, scenario.Seats);
        Stall(scenario, 1500, scenario.Seats);
        Assert.Equal(term, scenario.Term);
        return scenario;
    }

    private static void Stall(Scenario scenario, int milliseconds, IEnumerable<ReplicaSeat> brokers)
    {
        foreach (ReplicaSeat broker in brokers)
            broker.Life.PausedUntil = scenario.World.Queue.Now + TimeSpan.FromMilliseconds(milliseconds).Ticks;
        scenario.For(milliseconds + 500);
    }
}
