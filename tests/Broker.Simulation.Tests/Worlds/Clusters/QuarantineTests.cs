using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

public sealed class QuarantineTests
{
    [Fact]
    public void Ordinary_seeds_quarantine_and_reopen_replicas()
    {
        List<ReplicaFailures> runs = [];

        Searches.RunWorlds<ClusterWorld>("losses", [2, 5, 8], world => runs.Add(world.ReplicaFailures!));

        Assert.Contains(runs, run => run.Quarantined > run.QuarantinedOnDisk);
        Assert.Contains(runs, run => run.QuarantinedOnDisk > 0);
        Assert.Contains(runs, run => run.Reopened > 0);
    }

    [Fact]
    public void A_quarantine_that_was_not_injected_is_a_violation()
    {
        var world = new ClusterWorld(1, new WorldOptions { HasNemesis = false, HasQuarantine = true });
        try
        {
            world.StartAll();
            world.Workload.Begin();
            Assert.True(world.RunUntil(TimeSpan.FromSeconds(30), () => world.Acknowledged > 0));
            BrokerSeat seat = world.Seats.First(each => each.Node!.Replicas!.Host.Replicas.Any());

            seat.Node!.Replicas!.Host.Replicas.First().RunOnLoop(() => throw new InvalidOperationException("a bug"));
            world.RunFor(TimeSpan.FromSeconds(1));

            Assert.Contains("quarantines a replica: System.InvalidOperationException: a bug", world.Findings.First);
        }
        finally
        {
            world.End();
        }
    }
}
