using Broker.Model;
using Broker.Simulation.Invariants.Clients;
using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>
/// A replica moves to a broker whose disk has no room for it, or for a part of it only. That broker says so, the others
/// go on, and when there is room the replica arrives.
/// </summary>
public sealed class FullDiskTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    // Disks that may lose something give every topic three replicas: one alone would wait for room, and its writer too.
    private static readonly WorldOptions Calm =
        WorldOptions.Moving with { HasNemesis = false, HasMoves = false, HasLosses = true };

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(200)]
    [InlineData(1000)]
    [InlineData(4000)]
    [InlineData(12_000)]
    public void A_replica_waits_for_room_says_so_and_arrives(int room)
    {
        var world = new ClusterWorld(1001 + room, Calm);
        try
        {
            Tell(world, room);
        }
        finally
        {
            world.End();
        }
    }

    private static void Tell(ClusterWorld world, int room)
    {
        world.StartAll();
        Require(world, world.AllReady);
        world.Workload.Begin();
        Require(world, () => Movable(world) is not null && world.Acknowledged > 20);
        PartitionLedger partition = Movable(world)!;
        IReadOnlyList<BrokerId> before = world.ReplicasOf(partition.Id);
        BrokerSeat newcomer = world.Seats.First(seat => !before.Contains(seat.Id));
        newcomer.Disk.Capacity = newcomer.Disk.UsedBytes + room;
        BrokerId[] target = [newcomer.Id, .. before.Skip(1)];
        Task granted = world.Workload.Move(partition, target);
        Require(world, () => granted.IsCompleted);

        Task told = world.Workload.UntilFull(partition, newcomer.Id);
        Require(world, () => told.IsCompleted);
        int acknowledged = world.Acknowledged;
        Require(world, () => world.Acknowledged > acknowledged + 20);

        Assert.Null(world.Conclude());
        IReadOnlyList<BrokerId> after = world.ReplicasOf(partition.Id);
        Assert.True(after.Count == 0 || after.SequenceEqual(target), $"it is on {string.Join(',', after)}");
    }

    private static void Require(ClusterWorld world, Func<bool> holds) =>
        Assert.True(world.RunUntil(Patience, holds), world.Findings.First ?? "it does not happen in time");

    private static PartitionLedger? Movable(ClusterWorld world) => world.Workload.Topics
        .Where(topic => topic is { IsGoing: false, Replicas: 3 })
        .SelectMany(topic => topic.Partitions)
        .FirstOrDefault(partition => world.LeaderOf(partition.Id) != BrokerId.None);
}
