using Broker.Simulation.Running;
using Broker.Simulation.Worlds;
using Xunit;

namespace Broker.Simulation.Tests;

/// <summary>Runs the seeds of a <see cref="Search"/>. A failure names its seed and how to replay it.</summary>
internal static class Searches
{
    /// <summary>Runs a test of its own, which <c>scripts/simulate</c> cannot replay.</summary>
    public static void Run(int fixedSeeds, Action<int> test, int first = 1)
    {
        foreach (int seed in Search.Seeds(fixedSeeds, first))
        {
            string filter = TestContext.Current.TestMethod!.MethodName;
            string replay = $"BROKER_SEARCH_SEED={seed} scripts/test --full --suite Simulation --filter {filter}";
            RunSeed(seed, replay, () => test(seed));
        }
    }

    /// <summary>Runs a scenario of <c>scripts/simulate --world</c>.</summary>
    public static void RunWorlds(string name, int fixedSeeds, int first = 1) =>
        RunWorlds<World>(name, Search.Seeds(fixedSeeds, first), static _ => { });

    /// <param name="passed">Called with each world that has ended without a violation.</param>
    public static void RunWorlds<TWorld>(string name, IEnumerable<int> seeds, Action<TWorld> passed)
        where TWorld : World
    {
        WorldKind kind = WorldKind.Named(name);
        foreach (int seed in seeds)
        {
            RunSeed(seed, kind.ReplayCommand(seed), () =>
            {
                World world = kind.Create!(seed, null);
                if (world.Run() is { } violation)
                    Assert.Fail(violation);
                passed((TWorld)world);
            });
        }
    }

    public static void RunSeed(int seed, string replay, Action run)
    {
        try
        {
            run();
        }
        catch (Exception failure)
        {
            throw new InvalidOperationException($"seed {seed}: {failure.Message}\nReplay: {replay}", failure);
        }
    }
}
