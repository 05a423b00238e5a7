using Broker.Chaos.Harness.Operators.Rules;
using Broker.Raft.Tests.Worlds;
using Broker.Simulation.Running;
using Broker.Simulation.Worlds.Clusters;

namespace Broker.Mutants;

/// <summary>The scenarios of <c>scripts/simulate --world</c>, and one that only the Raft suite runs.</summary>
internal static class Scenarios
{
    private const int BrokerSeeds = 200;

    /// <summary>A seed of the Raft core alone takes milliseconds.</summary>
    private const int RaftSeeds = 5000;

    private static readonly WorldKind[] All =
    [
        // This entry comes first and wins. It does not shrink its failures, which would take a minute for each.
        new(RuleWorld.Name, (seed, _) => RuleWorld.Replay(seed, RuleSearch.Draw(seed), new())),
        .. WorldKind.All,
        new("raft-torn", (seed, _) => new(SeedRun.Try(WorldSetup.DrawTorn(seed)), "")),
    ];

    public static IEnumerable<Trial> TrialsOf(string scenario)
    {
        WorldKind kind = All.First(each => each.Name == scenario);
        return Enumerable.Range(1, scenario.StartsWith("raft", StringComparison.Ordinal) ? RaftSeeds : BrokerSeeds)
            .Select(seed => new Trial($"{scenario} seed {seed}", () => kind.Run(seed, null).Finding));
    }
}
