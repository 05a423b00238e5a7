using Xunit;

namespace Broker.Simulation.Tests.Workflows;

/// <summary>A workflow reports success only if the clusters then have what it promises.</summary>
public sealed class WorkflowSearchTests
{
    private static readonly Dictionary<string, Func<WorkflowWorld, string, Trial>> Trials = new()
    {
        ["apply"] = (world, prefix) => new ApplyTrial(world, prefix),
        ["copy"] = (world, prefix) => new CopyTrial(world, prefix),
        ["cutover"] = (world, prefix) => new CutoverTrial(world, prefix),
        ["cancel"] = (world, prefix) => new CancelTrial(world, prefix),
        ["verify"] = (world, prefix) => new VerifyTrial(world, prefix),
        ["offsets"] = (world, prefix) => new OffsetsTrial(world, prefix),
        ["restart"] = (world, prefix) => new RestartTrial(world, prefix),
    };

    public static TheoryData<string> Workflows => [.. Trials.Keys];

    [Theory]
    [Trait("Tier", "Default")]
    [MemberData(nameof(Workflows))]
    public void A_workflow_that_is_killed_at_any_step_finishes_when_it_is_repeated(string workflow) =>
        Searches.Run(1, seed => WorkflowWorld.Run(seed, world =>
        {
            int steps = Prepare(world, workflow, 0).RunUndisturbed();
            int stride = (int)world.Queue.Draw(1, 1 + (steps / 20));
            Assert.True(Prepare(world, workflow, 1).RunWithKills(stride) > 0, "no run was killed");
        }));

    [Theory]
    [Trait("Tier", "Default")]
    [MemberData(nameof(Workflows))]
    public void A_workflow_does_not_succeed_beside_a_hidden_or_changed_resource(string workflow) =>
        Searches.Run(1, seed => WorkflowWorld.Run(seed, world => Disturb(world, workflow)));

    [Fact]
    public void A_seed_repeats_its_events() => Assert.Equal(
        WorkflowWorld.Run(1, world => Prepare(world, "cutover", 0).RunUndisturbed()),
        WorkflowWorld.Run(1, world => Prepare(world, "cutover", 0).RunUndisturbed()));

    /// <summary>
    /// The latest step at which a change must be noticed is the hardest, so each change starts near the end, and moves
    /// to earlier steps until it counts.
    /// </summary>
    private static void Disturb(WorkflowWorld world, string workflow)
    {
        int round = 0;
        Trial first = Prepare(world, workflow, round++);
        int steps = first.RunUndisturbed();
        foreach (string name in first.Disturbances.Keys)
        {
            int step = workflow == "verify" ? 0 : (int)world.Queue.Draw(steps / 3, steps);
            while (!Prepare(world, workflow, round++).RunDisturbed(name, step))
                step = Math.Max(0, step - (int)world.Queue.Draw(1, 1 + (steps / 4)));
        }
    }

    private static Trial Prepare(WorkflowWorld world, string workflow, int round)
    {
        Trial trial = Trials[workflow](world, $"r{round}.");
        trial.Prepare();
        return trial;
    }
}
