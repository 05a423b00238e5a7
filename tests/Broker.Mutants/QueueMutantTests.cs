using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Mutants;

/// <summary>Deliberate bugs in the delivery state of share groups, each caught by the queue scenario.</summary>
[Trait("Tier", "Full")]
public sealed class QueueMutantTests
{
    public static TheoryData<string> Mutations =>
        [.. Mutant.All.Where(name => name.StartsWith("Queues/", StringComparison.Ordinal))];

    // The simulation's own tests run these seeds without a mutation.
    [Theory]
    [MemberData(nameof(Mutations))]
    public void A_mutation_is_caught(string mutation)
    {
        WorldOptions options = mutation is "Queues/abort-finishes-job" or "Queues/hold-not-replicated"
            ? WorldOptions.QueueTransacting
            : WorldOptions.Queueing;
        new SeedSearch(seed => new ClusterWorld(seed, options), 20, new Dictionary<string, int>())
            .AssertCaught(mutation);
    }
}
