using System.Globalization;
using Broker.Interleaving.Rewriting;
using Broker.Interleaving.Scheduling;
using Tiers;

namespace Broker.Interleaving;

/// <summary>
/// Runs a scenario under seeded thread schedules. It runs in instrumented copies of the assemblies, so it must create
/// its own objects, and may capture only enums and values of framework types.
/// </summary>
public static class Interleavings
{
    internal const string SeedVariable = "BROKER_INTERLEAVING_SEED";

    // Scenarios share the static fields and locks of the instrumented assemblies.
    private static readonly Lock OneRun = new();

    /// <summary>Tries this many seeds from 1 on, and in a job also new ones.</summary>
    /// <exception cref="InterleavingException">A schedule failed.</exception>
    public static void Explore(Func<Run, Task> scenario, int seeds = 300, PlantedRace? planted = null)
    {
        IEnumerable<int> chosen = Environment.GetEnvironmentVariable(SeedVariable) is { Length: > 0 } only
            ? [int.Parse(only, CultureInfo.InvariantCulture)]
            : Search.Seeds(seeds);
        foreach (int seed in chosen)
            Replay(scenario, seed, planted);
    }

    /// <summary>Runs one schedule.</summary>
    /// <exception cref="InterleavingException">It failed.</exception>
    public static void Replay(Func<Run, Task> scenario, int seed, PlantedRace? planted = null)
    {
        lock (OneRun)
        {
            StaticPools.Reset();
            new Scheduler(seed, planted).Execute(InstrumentedAssemblies.Instance.Copy(scenario));
        }
    }
}
