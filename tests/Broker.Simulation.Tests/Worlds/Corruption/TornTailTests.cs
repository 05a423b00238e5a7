using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Corruption;

/// <summary>A cut tail never costs an acknowledged record, and torn writes never need an operator.</summary>
public sealed class TornTailTests
{
    [Theory]
    [InlineData(Shutdown.Kill, "middle flipped")]
    [InlineData(Shutdown.Kill, "last byte flipped")]
    [InlineData(Shutdown.PowerLoss, "first byte flipped")]
    [InlineData(Shutdown.PowerLoss, "middle flipped")]
    [InlineData(Shutdown.PowerLoss, "last byte flipped")]
    [InlineData(Shutdown.PowerLoss, "truncated")]
    [InlineData(Shutdown.PowerLoss, "emptied")]
    public void A_cut_replica_waits_for_the_intact_copy_across_restarts(Shutdown shutdown, string fault)
    {
        // The shared journal would repair some of these tails: see CorruptJournalTests.
        using var scenario = new CorruptionScenario(isJournaled: false);
        (BrokerSeat victim, BrokerSeat lagging) = (scenario.Followers[0], scenario.Followers[1]);
        scenario.Stop(Shutdown.Kill, lagging);
        scenario.Produce(10);
        scenario.Stop(shutdown, scenario.Leader, victim);
        CorruptTail(scenario, fault, victim);

        foreach (Shutdown again in (Shutdown[])[Shutdown.PowerLoss, Shutdown.Clean, Shutdown.Kill])
        {
            CorruptionScenario.Start(victim, lagging);
            Assert.False(scenario.TryProduce(TimeSpan.FromSeconds(6)));
            scenario.Stop(again, victim);
        }

        scenario.AssertRecovers();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Power_loss_with_a_torn_tail_on_every_replica_recovers(int replicas)
    {
        using var scenario = new CorruptionScenario(replicas);
        scenario.Stop(Shutdown.PowerLoss, [.. scenario.Seats]);
        CorruptTail(scenario, "torn write", [scenario.Leader, .. scenario.Followers]);

        scenario.AssertRecovers();
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void Power_loss_with_one_corrupt_replica_and_torn_tails_on_the_others_recovers(int replicas)
    {
        using var scenario = new CorruptionScenario(replicas);
        scenario.Stop(Shutdown.PowerLoss, [.. scenario.Seats]);
        FileFault.Apply(scenario.Leader.Disk, scenario.LogFiles(scenario.Leader, ".log")[0], "zeroed");
        CorruptTail(scenario, "torn write", scenario.Followers);

        scenario.AssertRecovers();
    }

    [Fact]
    public void Writes_torn_by_a_process_crash_need_only_a_majority()
    {
        using var scenario = new CorruptionScenario();
        scenario.Stop(Shutdown.Kill, [.. scenario.Seats]);
        CorruptTail(scenario, "torn write", scenario.Followers);

        CorruptionScenario.Start(scenario.Followers);
        scenario.Produce(1);
        scenario.AssertRecovers();
    }

    [Theory]
    [InlineData(Shutdown.Kill, "middle flipped")]
    [InlineData(Shutdown.PowerLoss, "last byte flipped")]
    public void A_cut_replica_elects_the_intact_copy_while_the_third_broker_is_down(Shutdown shutdown, string fault)
    {
        // Without the shared journal, the last byte on disk belongs to the last entry.
        using var scenario = new CorruptionScenario(isJournaled: false);
        BrokerSeat victim = scenario.Followers[0];
        scenario.Stop(Shutdown.Kill, scenario.Followers[1]);
        scenario.Produce(10);
        scenario.Stop(shutdown, scenario.Leader, victim);
        CorruptTail(scenario, fault, victim);

        CorruptionScenario.Start(scenario.Leader, victim);
        scenario.Produce(1);
        scenario.AssertRecovers();
    }

    private static void CorruptTail(CorruptionScenario scenario, string fault, params BrokerSeat[] seats)
    {
        foreach (BrokerSeat seat in seats)
            FileFault.Apply(seat.Disk, scenario.LogFiles(seat, ".log")[^1], fault);
    }
}
