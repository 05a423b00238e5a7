using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Mutants;

/// <summary>
/// Deliberate bugs in how replicas are led from broker to broker, each caught by clusters whose replicas move.
/// </summary>
[Trait("Tier", "Full")]
public sealed class MoveMutantTests
{
    private static readonly Dictionary<string, int> KnownSeeds = new()
    {
        ["Moves/nobody-learns-first"] = 3,
        ["Moves/target-is-where-it-was"] = 6,
    };

    // Nothing but moves: with more going on, what one of them breaks is met far later.
    private static readonly SeedSearch Search = new(
        seed => new ClusterWorld(seed, WorldOptions.Moving with { HasOperators = false }), seeds: 200, KnownSeeds);

    public static TheoryData<string> Mutations =>
        [.. Mutant.All.Where(name => name.StartsWith("Moves/", StringComparison.Ordinal))];

    [Fact]
    public void Without_a_mutation_the_same_worlds_are_sound() => Search.AssertSound();

    [Theory]
    [MemberData(nameof(Mutations))]
    public void A_mutation_is_caught(string mutation) => Search.AssertCaught(mutation);
}
