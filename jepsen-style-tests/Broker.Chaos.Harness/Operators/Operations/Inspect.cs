using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Access;
using Broker.Protocol.Admin.Health;
using Broker.Protocol.Admin.Lag;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Runs the operations that change nothing.</summary>
internal sealed class Inspect() : OperatorAction("inspect", weight: 2)
{
    public override bool IsChange => false;

    public override string Draw(StepGenerator draw) => $"{Verb} {draw.Queue()}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        OperatorCalls calls = context.Calls;
        await calls.RunAsync(HealthOperations.Check, new());
        await calls.RunAsync(HealthOperations.DescribeLinks, new());
        await calls.RunAsync(HealthOperations.ListUnconfirmedBrokers, new());
        await calls.RunAsync(HealthOperations.DescribeDiagnostics, new(calls.Entry));
        await calls.RunAsync(AccessOperations.ListDependencies, new());
        await calls.RunAsync(AccessOperations.DescribeVisibility, new([]));
        await calls.RunAsync(QueueOperations.DescribeUsage, new(step.Name));
        await calls.RunAsync(QueueOperations.DescribeName, new(step.Name));
        await calls.RunAsync(QueueOperations.List, new());
        await calls.RunAsync(LagOperations.List, new());

        // The operator has no AMQP receivers, so there is nothing to release.
        await calls.RunAsync(QueueOperations.Release, new(step.Name, 1000));
        if (before[step.Name] is not null)
            await calls.RunAsync(HealthOperations.DescribeReplicas, new([new(step.Name, 0)]));
        var stop = await calls.RunAsync(HealthOperations.CanStop, new([.. context.Transport.Brokers.Take(3)]));
        return new("an objection to stopping three voters", _ => stop.Blockers.Count > 0);
    }
}
