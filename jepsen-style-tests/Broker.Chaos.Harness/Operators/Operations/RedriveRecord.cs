using Broker.Protocol;
using Broker.Protocol.Admin;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Copies a group's last dead letter, if that still waits.</summary>
internal sealed class RedriveRecord() : OperatorAction("redrive-record", weight: 2)
{
    public override bool IsAudited => true;

    public override string Draw(StepGenerator draw) => $"{Verb} {draw.Queue()} {draw.Maybe(0.3, $"to={draw.Name()}")}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        if (before.In(before.DeadLettersOf(step.Name)).LastOrDefault(r => r.FailedIn == step.Name) is not { } letter)
            return null;

        string target = step.NameOf("to") ?? step.Name;
        context.Ledger.Redrive(step.Name, target);
        RedriveResponse result = await context.Calls.RunAsync(
            QueueOperations.RedriveRecord,
            new(step.Name, letter.At.Partition, letter.Offset, letter.At.Topic, step.NameOf("to")));

        // The load may have finished the copy already, and an attempt that a fault interrupted may have made it.
        bool isCopied = result.Redriven == 1;
        return step.Has(Step.Load) || (!isCopied && step.Has(Step.Fault))
            ? Effect.Any
            : new($"{(isCopied ? "a" : "no")} new copy of message {letter.Id}", after =>
                isCopied == after.In(target).Except(before.Records).Any(each => each.Id == letter.Id));
    }

    public override bool IsCause(ErrorCode code, Step step, ClusterView view) =>
        Redrive.Explains(code, step, view)
        || (code == ErrorCode.ResourceNotFound && view[view.DeadLettersOf(step.Name)] is { IsQueue: true });
}
