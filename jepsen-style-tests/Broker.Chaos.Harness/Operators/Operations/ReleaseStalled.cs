using Broker.Protocol.Admin;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>A worker renews a lock and stalls. Once its job is released, it can no longer accept it.</summary>
internal sealed class ReleaseStalled() : PolicyAction("release-stalled", new(), evicts: false)
{
    private const int HeldMs = 1000;

    protected override Task ObserveAsync(OperatorContext context, TopicView queue) =>
        context.Calls.UntilAsync("the release of a stalled worker's job", async () =>
        {
            ReleaseJobsResponse? released = null;
            await context.Traffic.ProduceAsync(queue, 0, 1);
            (_, bool isConfirmed) = await context.Traffic.WorkAsync(
                queue, 0, Traffic.Accept, maxRecords: 1, waitMs: 500, whileHolding: StallAsync, renews: true);
            return released is not null && isConfirmed
                ? throw new ViolationException("NoEffect", $"a stalled worker of {queue.Name} kept its job: {released}")
                : released?.Jobs > 0;

            async Task StallAsync()
            {
                await Task.Delay(TimeSpan.FromMilliseconds(1.5 * HeldMs), context.Transport.Time);
                released = await context.Calls.RunAsync(
                    QueueOperations.Release, new(queue.Name, HeldMs), queue.Leaders[0]);
            }
        });
}
