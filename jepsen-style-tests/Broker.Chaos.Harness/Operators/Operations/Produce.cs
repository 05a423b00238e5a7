namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Writes to every partition. No state that the operator can reach justifies a refusal.</summary>
internal sealed class Produce() : OperatorAction("produce", weight: 3)
{
    public override bool IsChange => false;

    public override string Draw(StepGenerator draw) => $"{Verb} {draw.Name()}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        // A late request can leave a limit behind.
        if (before[step.Name] is not { HasLengthLimit: false } topic)
            return null;

        for (int partition = 0; partition < topic.Partitions; partition++)
            await context.Traffic.ProduceAsync(topic, partition, 3);
        return Effect.Any;
    }
}
