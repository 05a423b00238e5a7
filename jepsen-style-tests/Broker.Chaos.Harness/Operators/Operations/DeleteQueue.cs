using Broker.Protocol;
using Broker.Protocol.Admin;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Deletes a queue. Without force it gives up no message, of this queue or any other.</summary>
internal sealed class DeleteQueue() : OperatorAction("delete-queue", weight: 5)
{
    public override bool IsAudited => true;

    public override string Draw(StepGenerator draw)
    {
        // Most choices follow the advice of a refusal.
        string name = draw.Queue();
        string delete = $"{Verb} {name}";
        string emptied = $"redrive {name}; work {name}; {delete}";
        return Restore.Around(
            draw, name, draw.OneOf($"{delete} force", delete, emptied, emptied, $"work {name}; work a.dlq; {delete}"));
    }

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        string? kept = null;
        await context.Ledger.DeleteAsync([step.Name, step.DefaultDeadLetters], step.Has("force"), async () =>
            kept = (await context.Calls.RunAsync(QueueOperations.Delete, new(step.Name, step.Has("force")))).KeptTopic);
        TopicView? letters = before[step.Name] is null || kept is not null ? null : before[step.DefaultDeadLetters];
        return before[step.Name] is { IsQueue: false } topic
            ? new("the topic to remain", after => after[step.Name]?.Id == topic.Id)
            : new("no queue, and no dead-letter topic unless it is reported as kept", after =>
                after[step.Name] is not { IsQueue: true } && after.Topics.All(each => each.Id != letters?.Id));
    }

    public override bool IsCause(ErrorCode code, Step step, ClusterView view) => code switch
    {
        ErrorCode.GroupIdNotFound => view[step.Name] is not { IsQueue: true },

        // The load can add a job and finish it between two views.
        ErrorCode.PolicyViolation => !step.Has("force") && (step.Has(Step.Load)
            || view.In(step.Name).Any(each => each.IsLive)
            || view.Committed.Keys.Any(read => read.Topic == step.Name || read.Topic == step.DefaultDeadLetters)
            || view.In(step.DefaultDeadLetters).Any(each => each.IsLive && (each.FailedIn ?? step.Name) == step.Name)),
        _ => false,
    };
}
