using Broker.Model;
using Broker.Simulation.Worlds.Replicas;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Replicas;

public sealed class LostCheckpointTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_replica_that_lost_its_checkpoint_writes_none_until_it_has_the_leaders_state(int seed)
    {
        using var scenario = new Scenario(seed);
        scenario.FillSegments();
        ReplicaSeat victim = scenario.Followers.First();
        scenario.Leader!.Find(scenario.Group)!.ApplyRetention(-1, 4 << 10);
        scenario.Until(() => victim.Find(scenario.Group)!.Log.FirstIndex > new LogIndex(1));
        scenario.Store(20);
        scenario.For(11_000);

        scenario.Isolate(victim);
        victim.Kill();
        victim.LosesCheckpointOf = scenario.Group;
        victim.Start();
        scenario.Until(() => victim.IsComplete);
        victim.Find(scenario.Group)!.RequestCheckpoint();
        scenario.For(2000);
        victim.Kill();

        // A checkpoint of the partial state would be restored now, and differ from the other replicas' state.
        scenario.EndsWell();
    }
}
