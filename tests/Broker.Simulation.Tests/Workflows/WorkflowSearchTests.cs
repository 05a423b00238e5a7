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
    /// A change is hardest to notice just before the workflow's last act. Odd seeds make it there, and even seeds at
    /// any earlier step.
    /// </summary>
    private static void Disturb(WorkflowWorld world, string workflow)
    {
        int round = 0;
        Trial first = Prepare(world, workflow, round++);
        (int last, int tooLate) = (0, first.RunUndisturbed());
        while (tooLate - last > 2)
        {
            int middle = (last + tooLate) / 2;
            (last, tooLate) = Run(null, middle) ? (middle, tooLate) : (last, middle);
        }

        foreach (string name in first.Disturbances.Keys)
        {
            int step = world.Seed % 2 == 1 ? last : (int)world.Queue.Draw(0, last);
            for (int back = 1; !Run(name, step); back *= 2)
                step = Math.Max(0, step - back);
        }

        bool Run(string? name, int step) => Prepare(world, workflow, round++).RunDisturbed(name, step);
    }

    private static Trial Prepare(WorkflowWorld world, string workflow, int round)
    {
        Trial trial = Trials[workflow](world, $"r{round}.");
        trial.Prepare();
        return trial;
    }
}
