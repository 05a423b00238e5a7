using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Protecting;
using Broker.Server.Queues;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>A partition's leader enforces a protection, whatever the broker that sends it a request knows.</summary>
[Trait("Tier", "Default")]
public sealed class ProtectedLeaderTests
{
    private const string Remedy = "first run `broker protection remove jobs`";

    [Fact]
    public void A_leader_refuses_what_discards_unfinished_jobs_and_nothing_else()
    {
        using QueueWorld world = Protected(partitions: 1);
        BrokerId leader = world.Brokers.LeaderOf(world.Queue);

        Assert.Contains(Remedy, Serve(new StateOperation.Purge(null)).Refusal?.Message);
        Assert.Contains(Remedy, Serve(new StateOperation.Reset(1)).Refusal?.Message);
        Assert.Contains(Remedy, Serve(new StateOperation.Delete()).Refusal?.Message);
        Assert.Equal(ErrorCode.None, Serve(new StateOperation.Reset(0)).Error);
        Assert.Equal(ErrorCode.None, Serve(new StateOperation.Trim()).Error);
        Assert.Equal("a b", world.Drain());

        ShareStateResult Serve(StateOperation operation) => world.Brokers.Run(
            leader, () => StatesOf(world, leader).RunLocallyAsync("jobs", [(new(world.Queue.Id, 0), operation)]))[0];
    }

    [Fact]
    public void A_reset_that_passes_jobs_in_one_partition_is_refused_in_all()
    {
        using QueueWorld world = Protected(partitions: 3);
        (PartitionId, StateOperation)[] resets =
            [.. Enumerable.Range(0, 3).Select(at => (Partition(at), new StateOperation.Reset(at)))];

        ShareStateResult[] results = world.Brokers.Run(
            world.Entry, () => StatesOf(world, world.Entry).RunAsync(RoutedWorld.Caller, "jobs", resets));

        Assert.All(results, each => Assert.Contains(Remedy, each.Refusal?.Message));

        PartitionId Partition(int index) => new(world.Queue.Id, index);
    }

    private static QueueWorld Protected(int partitions)
    {
        QueueWorld world = new(partitions);
        world.Send("a", "b");
        world.Brokers.Finish(world.Brokers.Start(world.Entry, ProtectionOperations.Add, new(new Protection("jobs"))));
        return world;
    }

    private static ShareStates StatesOf(QueueWorld world, BrokerId broker) =>
        world.Brokers.World.Seat(broker).Node!.Services!.ShareStates!;
}
