namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Gives a queue a TTL that all of its jobs have exceeded.</summary>
internal sealed class ExpireJobs() : PolicyAction("expire-jobs", new() { TtlMs = 1 }, evicts: true)
{
    protected override Task ObserveAsync(OperatorContext context, TopicView queue) => context.Calls.UntilAsync(
        "all jobs to expire",
        async () => (await context.Calls.PeekAsync(queue.Name)).TrueForAll(job => job.IsLocked));
}
