using Broker.Model;
using Broker.Replication;
using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

public sealed class QuarantineTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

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
    public void A_quarantine_that_was_not_injected_is_a_violation() => WithReplica((world, host, id) =>
    {
        host.Find(id)!.RunOnLoop(() => throw new InvalidOperationException("a bug"));
        world.RunFor(TimeSpan.FromSeconds(1));

        Assert.Contains("quarantines a replica: System.InvalidOperationException: a bug", world.Findings.First);
    });

    [Fact]
    public void A_quarantine_that_outlasts_the_recovery_time_is_a_violation() => WithReplica((world, host, id) =>
    {
        // The fourth failure delays the reopening by eight seconds.
        Replica? failed = null;
        for (int failure = 0; failure < 4; failure++)
        {
            Assert.True(world.RunUntil(Timeout, () => host.Find(id) is { } replica && replica != failed));
            failed = host.Find(id)!;
            failed.Fail(new InjectedBugException(mayEndBroker: false));
        }

        world.RunFor(TimeSpan.FromSeconds(1));

        Assert.Contains("with quarantined replicas", world.Converge("after the failures"));
    });

    private static void WithReplica(Action<ClusterWorld, ReplicaHost, PartitionId> test)
    {
        var world = new ClusterWorld(
            1, new WorldOptions { HasNemesis = false, HasQuarantine = true, Recovery = TimeSpan.FromSeconds(3) });
        try
        {
            world.StartAll();
            Assert.True(world.RunUntil(Timeout, world.AllReady));
            Task created = world.Workload.CreateTopic();
            Assert.True(world.RunUntil(Timeout, () => created.IsCompleted));
            world.RunFor(TimeSpan.FromSeconds(1));
            ReplicaHost host = world.Seats.Select(seat => seat.Node!.Replicas!.Host).First(each => each.Replicas.Any());
            test(world, host, host.Replicas.First().Id);
        }
        finally
        {
            world.End();
        }
    }
}
