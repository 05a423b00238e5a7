using Broker.Chaos.Histories;

namespace Broker.Chaos.Tests.Stories;

/// <summary>Operations that do not resume, and health checks that hide it. The recovery limit is 30 s.</summary>
internal static class LivenessFlaws
{
    public static IEnumerable<Flaw> All =>
    [
        new("stalled-operation",
            Bad: story => story.Fails(16).Fails(16).Succeeds(),
            Good: story => story.Fails(16).Succeeds().Fails(16).Succeeds()),

        // Another kind of operation does not end the outage, and neither does the end of the run.
        new("stalled-operation",
            Bad: story => story.Fails(16).Succeeds("fetch").Fails(16),
            Good: story => story.Fails(16).Succeeds("fetch").Wait(60).Succeeds("fetch")),

        // The limit applies before a majority is lost, and again from its return.
        new("stalled-operation",
            Bad: story => story.Fails(31).FailsWithoutMajority().Succeeds(),
            Good: story => story.Fails(29).FailsWithoutMajority().Succeeds()),
        new("stalled-operation",
            Bad: story => story.FailsWithoutMajority().Fails(31).Succeeds(),
            Good: story => story.Fails(29).FailsWithoutMajority().Fails(29).Succeeds()),

        // A fault's own check counts without a majority too.
        new("stalled-operation",
            Bad: story => story.Tells(Functions.MajorityLost, new Told("")).Tells(Functions.Stalled, new Told("no id")),
            Good: story => story.FailsWithoutMajority().Succeeds()),
        new("false-health",
            Bad: story => story.Fails(21).Reports("healthy").Fails(6),
            Good: story => story.Fails(19).Reports("healthy").Fails(6).Reports("error").Fails(6)),

        // An earlier error is no excuse, but health may recover before the probe does.
        new("false-health",
            Bad: story => story.FailsWithoutMajority().Reports("error").Reports("healthy").Fails(6).Succeeds(),
            Good: story => story.FailsWithoutMajority().Reports("error").Reports("healthy").Succeeds()),
    ];

    private static Story Fails(this Story story, int seconds) => story.Probes("admin", seconds, OperationType.Info);

    private static Story Succeeds(this Story story, string kind = "admin") => story.Probes(kind, 0, OperationType.Ok);

    private static Story FailsWithoutMajority(this Story story) =>
        story.Tells(Functions.MajorityLost, new Told("")).Fails(100).Tells(Functions.MajorityRestored, new Told(""));

    private static Story Probes(this Story story, string kind, int seconds, OperationType outcome) => story
        .Record(0, OperationType.Invoke, Functions.Probe + kind, Nothing.Value).Wait(seconds)
        .Record(0, outcome, Functions.Probe + kind, Nothing.Value);

    private static Story Reports(this Story story, string health) => story
        .Record(1, OperationType.Invoke, Functions.Health, Nothing.Value)
        .Record(1, OperationType.Ok, Functions.Health, new Told(health));
}
