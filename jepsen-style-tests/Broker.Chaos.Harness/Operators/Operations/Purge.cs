using Broker.Protocol;
using Broker.Protocol.Admin;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Discards the jobs of a queue, or the dead letters in NAME.dlq.</summary>
internal sealed class Purge() : OperatorAction("purge", weight: 2)
{
    public override bool IsAudited => true;

    public override string Draw(StepGenerator draw) => $"{Verb} {draw.OneOf(draw.Queue(), draw.Name())}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        if (before[step.Name] is not { HasJobs: true })
            return null;

        await context.Ledger.PurgeAsync(
            before, step.Name, () => context.Calls.RunAsync(QueueOperations.Purge, new(step.Name)));
        List<PeekedJob> left = await context.Calls.PeekAsync(step.Name);

        // A job stays if a worker holds it. In NAME.dlq, that can be any dead letter.
        return new("no earlier job that was never delivered", _ => !before.In(step.Name).Any(each =>
            left.Exists(job => (job.Partition, job.Offset, job.IsLocked) == (each.At.Partition, each.Offset, false))
            && (before[step.Name]!.IsQueue ? !context.Ledger.WasDelivered(each.Id) : !step.Has(Step.Load))));
    }

    public override bool IsCause(ErrorCode code, Step step, ClusterView view) =>
        code == ErrorCode.PolicyViolation ? view[step.Name] is { IsQueue: false } : Peek.IsMissing(code, step, view);
}
