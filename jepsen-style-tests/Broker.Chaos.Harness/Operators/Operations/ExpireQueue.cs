using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Lets a queue expire as unused. That gives up what a forced deletion does, and no more.</summary>
internal sealed class ExpireQueue() : OperatorAction("expire-queue", weight: 1)
{
    public override bool IsAudited => true;

    public override string Draw(StepGenerator draw)
    {
        string name = draw.Queue();
        return Restore.Around(draw, name, $"{Verb} {name}");
    }

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        if (before[step.Name] is not { IsQueue: true } queue)
            return null;

        OperatorCalls calls = context.Calls;
        QueuePolicies policy = new() { UnusedExpiryMs = 1000 };
        await context.Ledger.DeleteAsync([step.Name, step.DefaultDeadLetters], discards: true, async () =>
        {
            await calls.RunAsync(QueueOperations.Configure, new(step.Name, policy.ToConfigs()));
            await calls.UntilAsync("the queue to expire", async () =>
                (await calls.SendAsync(new MetadataRequest { Topics = null }, 12)).Topics
                    .All(each => each.TopicId != queue.Id));
        });
        return new("no queue", after => after[step.Name] is null);
    }

    public override bool IsCause(ErrorCode code, Step step, ClusterView view) => Peek.IsMissing(code, step, view);
}
