using Broker.Protocol.Admin;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Gives a share group the defaults of a queue, as a hosted handler does.</summary>
internal sealed class ApplySafeDefaults() : OperatorAction("safe-defaults", weight: 1)
{
    public override string Draw(StepGenerator draw) => $"{Verb} {draw.Name()}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        await context.Calls.RunAsync(QueueOperations.ApplySafeDefaults, new(step.Name));
        string expected = before.DeadLettersOf(step.Name) ?? step.DefaultDeadLetters;
        return new($"the dead-letter topic {expected}", after => after.DeadLettersOf(step.Name) == expected);
    }
}
