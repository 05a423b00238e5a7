using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Corruption;

/// <summary>The power fails under the two replicas with the newest records, which only their journals hold.</summary>
public sealed class CorruptJournalTests
{
    [Fact]
    public void An_intact_journal_lets_its_replica_lead_without_the_other_copy()
    {
        using var scenario = new CorruptionScenario();
        (BrokerSeat survivor, BrokerSeat lagging) = LosePower(scenario);

        CorruptionScenario.Start(survivor, lagging);
        scenario.Produce(1);
        scenario.AssertRecovers();
    }

    [Theory]
    [InlineData("missing")]
    [InlineData("zeroed")]
    [InlineData("truncated")]
    public void A_replica_with_a_corrupt_journal_waits_for_the_other_copy_across_restarts(string fault)
    {
        using var scenario = new CorruptionScenario();
        (BrokerSeat victim, BrokerSeat lagging) = LosePower(scenario);
        foreach (string name in victim.Disk.ListFiles("/data/journal"))
            FileFault.Apply(victim.Disk, $"/data/journal/{name}", fault);

        foreach (Shutdown again in (Shutdown[])[Shutdown.PowerLoss, Shutdown.Kill])
        {
            CorruptionScenario.Start(victim, lagging);
            Assert.False(scenario.TryProduce(TimeSpan.FromSeconds(6)));
            scenario.Stop(again, victim);
        }

        scenario.AssertRecovers();
    }

    [Theory]
    [InlineData("first byte flipped")]
    [InlineData("last byte flipped")]
    [InlineData("truncated")]
    [InlineData("missing")]
    public void A_corrupt_segment_under_an_intact_journal_loses_nothing(string fault)
    {
        using var scenario = new CorruptionScenario();
        (BrokerSeat victim, BrokerSeat lagging) = LosePower(scenario);
        FileFault.Apply(victim.Disk, scenario.LogFiles(victim, ".log")[^1], fault);

        CorruptionScenario.Start(victim, lagging);
        scenario.TryProduce(TimeSpan.FromSeconds(6));
        scenario.AssertRecovers();
    }

    private static (BrokerSeat Follower, BrokerSeat Lagging) LosePower(CorruptionScenario scenario)
    {
        (BrokerSeat follower, BrokerSeat lagging) = (scenario.Followers[0], scenario.Followers[1]);
        int SegmentBytes() => follower.Disk.Contents(scenario.LogFiles(follower, ".log")[^1]).Length;
        scenario.Stop(Shutdown.Kill, lagging);
        scenario.Produce(10);
        int written = SegmentBytes();
        scenario.Stop(Shutdown.PowerLoss, scenario.Leader, follower);
        Assert.True(SegmentBytes() < written, "the segment was flushed, so the journal is not needed");
        return (follower, lagging);
    }
}
