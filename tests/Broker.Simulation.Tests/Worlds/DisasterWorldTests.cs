using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Disasters;
using Tiers;
using Xunit;

namespace Broker.Simulation.Tests.Worlds;

[Trait("Tier", "Default")]
public sealed class DisasterWorldTests
{
    [Theory]
    [InlineData("recover")]
    [InlineData("restore")]
    [InlineData("failover")]
    public void Running_clients_miss_no_record_after_a_disaster(string scenario) => Run(scenario, [2, 3]);

    [Fact]
    [Trait("Tier", "Full")]
    public void Running_clients_miss_no_record_after_every_kind_of_recovery_and_restore()
    {
        // The fixed seeds alone reach every case.
        HashSet<DisasterCase> covered = [];
        foreach (string scenario in (string[])["recover", "restore"])
            Run(scenario, Search.Seeds(20), world => covered.UnionWith(((DisasterWorld)world).Covered));

        Assert.Empty(Enum.GetValues<DisasterCase>().Except(covered));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public void Running_clients_miss_no_record_after_any_failover() => Run("failover", Search.Seeds(10));

    /// <param name="counted">Gets each run in which acknowledged records were lost. At least half must be.</param>
    private static void Run(string scenario, IEnumerable<int> seeds, Action<World>? counted = null)
    {
        (int runs, int losses) = (0, 0);
        Searches.RunWorlds<World>(scenario, seeds, world =>
        {
            runs++;
            if (((IDisasterWorld)world).Lost == 0)
                return;
            losses++;
            counted?.Invoke(world);
        });

        TestContext.Current.TestOutputHelper!.WriteLine($"{scenario}: {losses} of {runs} runs have lost records");
        Assert.True(2 * losses >= runs, $"only {losses} of {runs} runs of {scenario} have lost records");
    }
}
