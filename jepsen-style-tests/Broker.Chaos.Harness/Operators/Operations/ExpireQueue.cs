using Broker.Protocol.Admin;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Lets one or two queues expire as unused. That gives up what a forced deletion does, and no more.</summary>
internal sealed class ExpireQueue() : OperatorAction("expire-queue", weight: 1)
{
    public override bool IsAudited => true;

    public override string Draw(StepGenerator draw)
    {
        string name = draw.Queue();
        string other = name == "a" ? "b" : "a";
        return draw.OneOf(
            Restore.Around(draw, name, $"{Verb} {name}"),
            $"{Verb} {name} and={other}; create-queue {other}; create-queue {name}");
    }

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        string?[] names = [step.Name, step.NameOf("and")];
        TopicView[] queues = Array.FindAll(before.Topics, each => each.IsQueue && names.Contains(each.Name));
        if (queues.Length == 0)
            return null;

        OperatorCalls calls = context.Calls;
        QueuePolicies policy = new() { UnusedExpiryMs = 1000 };
        await ExpireAsync(0);
        return new("no such queue", after => queues.All(queue => after[queue.Name]?.Id != queue.Id));

        // Each queue's permit lasts until all are gone.
        Task ExpireAsync(int next) => next == queues.Length
            ? calls.UntilAsync("the queues to expire", AreGoneAsync)
            : context.Ledger.DeleteAsync([queues[next].Name, $"{queues[next].Name}.dlq"], discards: true, async () =>
            {
                try
                {
                    await calls.RunAsync(QueueOperations.Configure, new(queues[next].Name, policy.ToConfigs()));
                }
                catch (RefusalException refusal)
                {
                    // After a late deletion, the next view lacks the queue. Any other refusal ends as stuck.
                    throw new RetryException(refusal.Message);
                }

                await ExpireAsync(next + 1);
            });

        async Task<bool> AreGoneAsync() => !(await calls.SendAsync(new MetadataRequest { Topics = null }, 12)).Topics
            .Any(topic => Array.Exists(queues, queue => queue.Id == topic.TopicId));
    }
}
