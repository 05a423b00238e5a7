using Broker.Simulation.Running;
using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Broker.Simulation.Worlds.Replicas;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>Random faults while appends use several connections per peer.</summary>
public sealed class LargeHostTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(2, Tier.IsFull ? 40 : 2)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Clusters_keep_their_guarantees(int seed) =>
        Assert.Null(new ClusterWorld(seed, WorldOptions.LargeHosts).Run());

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Groups_replicate_hibernate_and_fail_over(int seed) =>
        Assert.Null(new ReplicaWorld(seed, WorldOptions.LargeHosts).Run());

    [Fact]
    public void A_majority_stays_available_under_permanent_faults() =>
        Assert.Null(new ClusterWorld(4, WorldOptions.Liveness with { HasLargeHosts = true }).Run());

    [Fact]
    public void A_seed_repeats_exactly() => Assert.Equal(
        WorldOutcome.Of(new ClusterWorld(12, WorldOptions.LargeHosts)),
        WorldOutcome.Of(new ClusterWorld(12, WorldOptions.LargeHosts)));
}
