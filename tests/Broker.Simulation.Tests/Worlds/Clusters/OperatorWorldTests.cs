using System.Reflection;
using Broker.Chaos.Harness.Operators;
using Broker.Protocol.Admin;
using Broker.Simulation.Running;
using Broker.Simulation.Worlds.Clusters;
using Tiers;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

[Trait("Tier", "Default")]
public sealed class OperatorWorldTests
{
    private static IEnumerable<string> AdminOperations =>
        from type in typeof(QueueOperations).Assembly.GetTypes()
        from property in type.GetProperties(BindingFlags.Public | BindingFlags.Static)
        where property.PropertyType.Name == typeof(AdminOperation<,>).Name
        select (string)property.PropertyType.GetProperty("Name")!.GetValue(property.GetValue(null))!;

    [Fact]
    public void Random_sequences_keep_all_laws() => RunSequences([1, 2]);

    [Fact]
    [Trait("Tier", "Full")]
    public void Random_sequences_keep_all_laws_and_run_every_admin_operation()
    {
        // The fixed seeds alone reach every minimum, and keep the ratios from depending on a few new ones.
        Tally tally = RunSequences(Search.Seeds(30));

        // The registry is not simulated.
        TestContext.Current.TestOutputHelper!.WriteLine($"{tally}");
        Assert.Contains(QueueOperations.Delete.Name, AdminOperations);
        Assert.All(
            AdminOperations.Concat(OperatorAction.All.Select(each => each.Verb).Except(["validate"])),
            name => Assert.True(tally[name] > 0, $"{name} never succeeded: an OperatorAction must run it"));
        Assert.All(
            [Tally.Refused, Tally.Unknown, Tally.DeadLetters, Tally.Redriven, Tally.Restored],
            name => Assert.True(tally[name] >= 10, $"too few {name}: {tally}"));
        Assert.True(tally[Tally.GivenUp] < tally[Tally.Acknowledged] / 2, $"{tally}");
        Assert.True(tally[Tally.Excused] <= tally[Tally.Succeeded] / 100, $"{tally}");
    }

    [Theory]
    [InlineData("create-queue a; create-queue b dlq=a.dlq; produce b; work b reject; backup b; redrive a; "
        + "delete-queue a")]
    [InlineData("create-queue a; produce a.dlq; redrive a; delete-queue a")]
    [InlineData("create-queue a; delete-topic a.dlq; drop-oldest a; reset a skip")]
    public void A_sequence_that_once_broke_a_law_keeps_it(string steps) =>
        Assert.Null(SimulationOptions.Parse(["--world", "operator", "--steps", steps]).Worlds[0].Run(1, null).Finding);

    [Fact]
    [Trait("Tier", "Full")]
    public void A_printed_sequence_replays_its_seed_exactly() => Assert.Equal(
        OperatorWorld.Search(2, new()),
        OperatorWorld.Replay(2, Step.Parse(Step.Format(new StepGenerator(2).Draw())), new()));

    [Fact]
    public async Task Shrinking_keeps_only_the_steps_and_options_of_the_same_violation()
    {
        Step[] noise = new StepGenerator(2).Draw();
        Step[] steps = [.. noise[..20], new("grow x more +load"), .. noise[20..], new("reset x skip +fault")];
        Shrinker shrinker = new(steps, "Lost: at first", candidate => Task.FromResult<string?>(
            candidate.Where(step => step.Name == "x").ToArray() is [var grow, _] && grow.Has("more")
                ? "Lost: again"
                : "Stuck: another fault"));

        await shrinker.ShrinkAsync(maxRuns: 100);

        Assert.Equal(("grow x more; reset x", "Lost: again"), (Step.Format(shrinker.Steps), shrinker.Violation));
    }

    private static Tally RunSequences(IEnumerable<int> seeds)
    {
        Tally tally = new();
        foreach (int seed in seeds)
        {
            Searches.RunSeed(seed, WorldKind.Named("operator").ReplayCommand(seed), () =>
            {
                if (OperatorWorld.Search(seed, tally).Finding is { } violation)
                    Assert.Fail(violation);
            });
        }

        return tally;
    }
}
