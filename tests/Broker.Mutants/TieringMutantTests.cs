using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Mutants;

/// <summary>Deliberate bugs in eviction and remote reads, each caught by the tiering scenario.</summary>
[Trait("Tier", "Full")]
public sealed class TieringMutantTests
{
    public static TheoryData<string> Mutations =>
        [.. Mutant.All.Where(name => name.StartsWith("Tiering/", StringComparison.Ordinal))];

    // The simulation's own tests run these seeds without a mutation.
    [Theory]
    [MemberData(nameof(Mutations))]
    public void A_mutation_is_caught(string mutation) =>
        new SeedSearch(seed => new ClusterWorld(seed, WorldOptions.Tiering), 30, new Dictionary<string, int>())
            .AssertCaught(mutation);
}
