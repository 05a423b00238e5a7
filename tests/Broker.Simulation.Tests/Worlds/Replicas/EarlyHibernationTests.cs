using Broker.Replication;
using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Broker.Simulation.Worlds.Replicas;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Replicas;

public sealed class EarlyHibernationTests
{
    private static readonly int[] Seeds = [3, 4, 5, 6, 7, 16, 17, 18, 19, 20];

    [Fact]
    public void Ordinary_seeds_of_replicas_hibernate_early() =>
        Assert.Contains(Seeds, seed => CountInReplicas(seed, WorldOptions.Default) > 0);

    [Fact]
    public void Ordinary_seeds_of_clusters_hibernate_early() => Assert.Contains(Seeds, seed =>
    {
        var world = new ClusterWorld(seed, WorldOptions.Default);
        return Count(world, world.HostOptions) > 0;
    });

    [Fact]
    public void At_the_production_threshold_none_of_those_seeds_does() => Assert.All(
        Seeds, seed => Assert.Equal(0, CountInReplicas(seed, WorldOptions.Default with { HibernatesEarly = false })));

    private static int CountInReplicas(int seed, WorldOptions options)
    {
        var world = new ReplicaWorld(seed, options);
        return Count(world, world.HostOptions);
    }

    private static int Count(World world, ReplicaHostOptions options)
    {
        world.EarlyHibernations = new EarlyHibernations(world.Queue, options);
        string? violation = world.Run();
        Assert.True(violation is null, $"seed {world.Seed}: {violation}");
        return world.EarlyHibernations.Count;
    }
}
