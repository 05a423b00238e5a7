using Broker.Protocol.Admin;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Limits a queue to one job in each partition, and lets it dead-letter the others.</summary>
internal sealed class DropOldest()
    : PolicyAction("drop-oldest", new() { MaxLength = 1, Overflow = QueuePolicies.DropOldest }, evicts: true)
{
    protected override async Task ObserveAsync(OperatorContext context, TopicView queue)
    {
        await context.Traffic.ProduceAsync(queue, 0, 2);
        await context.Calls.UntilAsync(
            "the oldest jobs to leave",
            async () => (await context.Calls.PeekAsync(queue.Name)).Count(j => j is { Partition: 0, IsLocked: false })
                <= 1);
    }
}
