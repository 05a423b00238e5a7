using Broker.Protocol;
using Broker.Protocol.Admin;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Deletes a queue's finished jobs while a consumer group keeps them. That gives up no message.</summary>
internal sealed class TrimQueue() : OperatorAction("trim", weight: 1)
{
    public override bool IsAudited => true;

    public override string Draw(StepGenerator draw)
    {
        string name = draw.Queue();
        return $"produce {name}; commit {name}; work {name} mixed; produce {name}; {Verb} {name}";
    }

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        await context.Calls.RunAsync(QueueOperations.Trim, new(step.Name));
        return Effect.Any;
    }

    public override bool IsCause(ErrorCode code, Step step, ClusterView view) =>
        code == ErrorCode.UnknownTopicOrPartition && view[step.Name] is not { IsQueue: true };
}
