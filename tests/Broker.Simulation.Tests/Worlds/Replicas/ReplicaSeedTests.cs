using Broker.Simulation.Worlds.Replicas;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Replicas;

/// <summary>Searches in the replication layer alone.</summary>
public sealed class ReplicaSeedTests
{
    [Fact]
    public void Worlds_keep_every_promise() => Searches.RunWorlds("replica", 16);

    /// <summary>In every seed, <c>LossTrial</c> makes a group lose entries.</summary>
    [Fact]
    public void Relaxed_groups_lose_only_what_no_voter_has_left() => Searches.RunWorlds<ReplicaWorld>(
        "relaxed", Search.Seeds(8), world => Assert.True(world.Groups.Sum(group => group.Lost) > 0, "nothing is lost"));
}
