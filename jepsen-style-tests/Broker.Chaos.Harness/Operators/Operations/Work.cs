namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Receives the jobs of a queue, or the dead letters in NAME.dlq. By default it accepts them.</summary>
internal sealed class Work() : OperatorAction("work", weight: 7)
{
    public override bool IsChange => false;

    public override string Draw(StepGenerator draw)
    {
        string name = draw.Queue();
        return $"produce {name}; {Verb} {name} {draw.OneOf("", "mixed", "mixed", "reject", "reject")}";
    }

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        if (before[step.Name] is not { HasJobs: true } topic)
            return null;

        sbyte? outcome = step.Has("mixed") ? null : step.Has("reject") ? Traffic.Reject : Traffic.Accept;
        for (int partition = 0; partition < topic.Partitions; partition++)
            await context.Traffic.WorkAsync(topic, partition, outcome);
        return Effect.Any;
    }
}
