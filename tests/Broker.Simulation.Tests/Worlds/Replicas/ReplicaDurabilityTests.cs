using Broker.Model;
using Broker.Replication;
using Broker.Simulation.Worlds.Replicas;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Replicas;

/// <summary>Moments that random faults rarely reach.</summary>
public sealed class ReplicaDurabilityTests
{
    [Fact]
    public void A_deletion_that_only_the_leader_has_appended_deletes_nothing()
    {
        using var scenario = new Scenario(seed: 1);
        scenario.Store(20);
        ReplicaSeat leader = scenario.Leader!;
        Replica replica = leader.Find(scenario.Group)!;
        LogIndex last = replica.Log.LastIndex;

        scenario.Isolate(leader);
        scenario.World.Queue.After(1, leader.Life, "delete", () => _ = replica.DeleteRecordsAsync(null));
        scenario.Until(() => replica.Log.LastIndex > last);
        scenario.For(100);

        Assert.Equal(new Offset(0), replica.Log.LogStartOffset);
    }

    [Fact]
    public void A_checkpoint_between_a_commit_and_its_application_restores_the_right_state() => Searches.Run(12, seed =>
    {
        using var scenario = new Scenario(seed);
        scenario.Store(5);
        ReplicaSeat leader = scenario.Leader!;
        Replica replica = leader.Find(scenario.Group)!;
        replica.RequestCheckpoint();
        scenario.For(500);

        // A request follows every event, so on some seeds one shares a loop round with the commit of the entry.
        scenario.Propose(1);
        scenario.Until(() =>
        {
            replica.RequestCheckpoint();
            return scenario.World.Clients.Acknowledged == 6;
        });
        scenario.For(500);
        leader.Kill();

        scenario.EndsWell();
    });
}
