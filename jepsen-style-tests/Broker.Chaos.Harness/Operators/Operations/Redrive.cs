using Broker.Protocol;
using Broker.Protocol.Admin;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Returns a group's dead letters to their queue, or to another topic.</summary>
internal sealed class Redrive() : OperatorAction("redrive", weight: 4)
{
    public override bool IsAudited => true;

    public override string Draw(StepGenerator draw) => $"{Verb} {draw.Queue()} {draw.Maybe(0.3, $"to={draw.Name()}")}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        context.Ledger.Redrive(step.Name, step.NameOf("to") ?? step.Name);
        RedriveResponse? result = null;
        for (int pages = 0; result is not { Cursor: null }; pages++)
        {
            if (pages == 1000)
                throw new ViolationException("Stuck", $"'{step}' returns cursors without end");
            result = await context.Calls.RunAsync(
                QueueOperations.Redrive, new(step.Name, TargetTopic: step.NameOf("to"), Cursor: result?.Cursor));
        }

        context.Tally.Add(Tally.Redriven, result.Redriven);
        var due = before.In(result.DeadLetterTopic).Where(each => each.IsLive && each.FailedIn == step.Name);
        return new("no earlier dead letter to remain", after => !after.Records.Intersect(due).Any());
    }

    public override bool IsCause(ErrorCode code, Step step, ClusterView view) =>
        Explains(code, step, view);

    public static bool Explains(ErrorCode code, Step step, ClusterView view) => code switch
    {
        ErrorCode.InvalidConfig => view.DeadLettersOf(step.Name) is null,
        ErrorCode.InvalidRequest => step.NameOf("to") is { } target && target == view.DeadLettersOf(step.Name),
        ErrorCode.UnknownTopicOrPartition => view[view.DeadLettersOf(step.Name)] is null
            || (step.NameOf("to") is { } target ? view[target] is null : view[step.Name] is not { IsQueue: true }),
        _ => false,
    };
}
