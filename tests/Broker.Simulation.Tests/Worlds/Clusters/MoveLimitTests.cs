using Broker.Model;
using Broker.Simulation.Invariants.Clients;
using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>All partitions get a replica on the same broker, and no leader fills more of them at once than it may.
/// </summary>
public sealed class MoveLimitTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly WorldOptions Calm = WorldOptions.Moving with { HasNemesis = false, HasMoves = false };

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void No_more_partitions_are_filled_at_once_than_the_setting_says(int limit)
    {
        ClusterWorld world = WithBusyLeader(limit);
        try
        {
            Dictionary<PartitionLedger, BrokerId[]> targets = world.Workload.Live()
                .ToDictionary(partition => partition, partition => Swapped(world.ReplicasOf(partition.Id)));
            foreach ((PartitionLedger partition, BrokerId[] target) in targets)
                _ = world.Workload.Move(partition, target);
            int most = 0;
            Assert.True(world.RunUntil(Patience, () =>
            {
                most = Math.Max(most, world.Seats.Max(seat => seat.Filling));
                return targets.All(each => each.Key.Topic.IsGoing || IsThere(world, each.Key, each.Value));
            }));

            Assert.Equal(limit, most);
            Assert.Null(world.Conclude());
        }
        finally
        {
            world.End();
        }
    }

    // The workload draws its topics at random, so not every seed gives one broker enough partitions.
    private static ClusterWorld WithBusyLeader(int limit)
    {
        for (int seed = 11; seed < 31; seed++)
        {
            var world = new ClusterWorld(seed, Calm) { MovesAtOnce = limit };
            world.StartAll();
            Assert.True(world.RunUntil(Patience, world.AllReady));
            world.Workload.Begin();
            if (world.RunUntil(Patience / 6, () => MostLed(world) > limit + 1))
                return world;
            world.End();
            Assert.Null(world.Findings.First);
        }

        throw new InvalidOperationException("No seed gives one broker enough partitions to lead.");
    }

    private static int MostLed(ClusterWorld world) => world.Seats.Max(
        seat => world.Workload.Live().Count(partition => world.LeaderOf(partition.Id) == seat.Id));

    private static bool IsThere(ClusterWorld world, PartitionLedger partition, BrokerId[] target) =>
        world.Metadata.Image.FindPartition(partition.Id) is { Reassignment: null } image
        && image.Replicas.SequenceEqual(target);

    // The last of them goes to whoever has none.
    private static BrokerId[] Swapped(IReadOnlyList<BrokerId> replicas)
    {
        BrokerId newcomer = Enumerable.Range(1, 4).Select(id => new BrokerId(id)).First(id => !replicas.Contains(id));
        return [.. replicas.SkipLast(1), newcomer];
    }
}
