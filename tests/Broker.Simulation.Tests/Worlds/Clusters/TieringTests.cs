using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>Whole brokers that keep almost nothing locally, with a store that is slow and fails.</summary>
public sealed class TieringTests
{
    [Fact]
    public void Clients_read_every_record_from_either_tier() => Searches.RunWorlds("tiering", 1);

    [Fact]
    [Trait("Tier", "Full")]
    public void Without_faults_most_records_are_evicted_and_lookups_are_checked()
    {
        var world = new ClusterWorld(
            2, WorldOptions.Tiering with { HasNemesis = false, Torment = TimeSpan.FromSeconds(4) });

        Assert.Null(world.Run());
        Assert.InRange(world.Bucket!.EvictedOffsets, world.Acknowledged / 2, long.MaxValue);
        Assert.InRange(world.Workload.LookUps, 20, int.MaxValue);
    }
}
