using Broker.Simulation.Running;
using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>Random faults while appends use several connections per peer.</summary>
public sealed class LargeHostTests
{
    [Fact]
    public void Clusters_keep_their_guarantees() => Searches.RunWorlds("large-hosts", 2, first: 2);

    [Fact]
    public void Groups_replicate_hibernate_and_fail_over() => Searches.RunWorlds("replica-large-hosts", 2, first: 2);

    [Fact]
    [Trait("Tier", "Full")]
    public void A_majority_stays_available_under_permanent_faults() =>
        Assert.Null(new ClusterWorld(4, WorldOptions.Liveness with { HasLargeHosts = true }).Run());

    [Fact]
    public void A_seed_repeats_exactly() => Assert.Equal(
        WorldOutcome.Of(new ClusterWorld(12, WorldOptions.LargeHosts)),
        WorldOutcome.Of(new ClusterWorld(12, WorldOptions.LargeHosts)));
}
