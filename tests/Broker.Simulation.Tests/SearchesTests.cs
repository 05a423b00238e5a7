using Broker.Simulation.Running;
using Broker.Simulation.Worlds;
using Xunit;

namespace Broker.Simulation.Tests;

public sealed class SearchesTests
{
    [Fact]
    public void A_failed_world_names_its_seed_and_a_command_that_replays_it()
    {
        var failure = Assert.Throws<InvalidOperationException>(
            () => Searches.RunWorlds<World>("replica", [2], world => Assert.Fail($"{world.Queue.Trace.Hash:x16}")));

        string[] lines = failure.Message.Split("\nReplay: scripts/simulate ");
        SimulationOptions replay = SimulationOptions.Parse(lines[1].Split(' '));
        Assert.Equal($"seed 2: {replay.Worlds[0].Run(replay.First, null).Story[..16]}", lines[0]);
    }

    [Fact]
    public void A_failed_test_names_its_seed()
    {
        var failure = Assert.Throws<InvalidOperationException>(() => Searches.Run(3, seed => Assert.NotEqual(2, seed)));

        Assert.StartsWith("seed 2: ", failure.Message);
        Assert.Contains("BROKER_SEARCH_SEED=2 ", failure.Message);
        Assert.EndsWith(nameof(A_failed_test_names_its_seed), failure.Message);
    }
}
