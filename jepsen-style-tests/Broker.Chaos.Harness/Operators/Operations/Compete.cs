namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>While an exclusive or single active consumer holds a job, a rival must get none in any partition.</summary>
internal sealed class Compete(bool isExclusive) : PolicyAction(
    isExclusive ? "exclusive" : "single-active", new() { SingleActiveConsumer = !isExclusive }, evicts: false)
{
    protected override Task ObserveAsync(OperatorContext context, TopicView queue) =>
        context.Calls.UntilAsync("a sole consumer to finish a job", async () =>
        {
            (int last, int taken) = (queue.Partitions - 1, 0);
            await context.Traffic.ProduceAsync(queue, 0, 1);
            (_, bool isConfirmed) = await context.Traffic.WorkAsync(
                queue, 0, Traffic.Accept, maxRecords: 1, waitMs: 500, isExclusive, CompeteAsync);
            return isConfirmed && taken > 0
                ? throw new ViolationException("NoEffect", $"a rival of {queue.Name}'s sole consumer got {taken} jobs")
                : isConfirmed;

            async Task CompeteAsync()
            {
                try
                {
                    await context.Traffic.ProduceAsync(queue, last, 1);
                    taken = (await context.Traffic.WorkAsync(queue, last, Traffic.Accept)).Jobs;
                }
                catch (RetryException)
                {
                    // An exclusive consumer has kept it out, or a fault has.
                }
            }
        });
}
