using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Mutants;

/// <summary>
/// The default tier's sample of storage, metadata and server mutants. None depends on a pinned seed, so unrelated
/// changes that shift the simulation do not affect them. The other classes search for all mutants in the full tier.
/// </summary>
public sealed class SampledMutantTests
{
    [Theory]
    [InlineData("Storage/checkpoint-not-flushed", "Storage.Tests.Logs")]
    [InlineData("Storage/deleted-without-checkpoint", "Storage.Tests.Logs")]
    [InlineData("Storage/lost-end-taken-for-torn", "Storage.Tests.Recovery")]
    [InlineData("Storage/power-loss-not-flushed", "Storage.Tests.Directories")]
    [InlineData("Storage/scrub-takes-truncated-for-damaged", "Storage.Tests.Scrubbing")]
    [InlineData("Compaction/open-transaction-compacted", "Storage.Tests.Compaction")]
    [InlineData("Server/config-deletion-ignored", "Metadata.Tests")]
    [InlineData("Server/rebuild-ignores-racks", "Metadata.Tests")]
    [InlineData("Server/rebuild-without-a-majority", "Metadata.Tests")]
    [InlineData("Server/fresh-leader-serves", "Server.Tests.Partitions")]
    [InlineData("Server/min-insync-ignored", "Server.Tests.Partitions")]
    [InlineData("Server/producer-state-survives-truncation", "Server.Tests.Partitions")]
    [InlineData("Coordinators/truncated-records-applied", "Server.Tests.Groups")]
    [InlineData("Transactions/fenced-coordinator-writes", "Server.Tests.Partitions.Transactions")]
    [InlineData("Transactions/token-outlives-marker", "Server.Tests.Partitions.Transactions")]
    public void Unit_scenarios_fail_only_with_the_mutation(string mutation, string scenarios) =>
        AssertFailsOnlyWith(mutation, () => Stories.FirstToFail("Broker." + scenarios), scenarios);

    [Fact]
    public void The_simulation_catches_an_acknowledgement_before_the_commit() => AssertFailsOnlyWith(
        "Server/produce-acknowledged-before-commit",
        () => Enumerable.Range(1, 3).Select(seed => new ClusterWorld(seed, WorldOptions.Default).Run())
            .FirstOrDefault(finding => finding is not null),
        "3 seeds");

    private static void AssertFailsOnlyWith(string mutation, Func<string?> firstFailure, string tried)
    {
        Assert.Contains(mutation, Mutant.All);
        Assert.Null(firstFailure());
        Mutant.AssertCaught(mutation, firstFailure, tried);
    }
}
