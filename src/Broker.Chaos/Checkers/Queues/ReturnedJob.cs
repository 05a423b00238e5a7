using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Queues;

/// <summary>
/// After a confirmed accept, a job is neither delivered nor dead-lettered. A delivery that was already in transit is
/// allowed: its lock is gone, so it cannot be acknowledged, and the client's timeouts bound how late it can be.
/// </summary>
internal sealed class ReturnedJob : IChecker
{
    public string Name => "returned-job";

    public IEnumerable<Anomaly> Check(History history)
    {
        JobIndex jobs = JobIndex.Of(history);
        return from job in jobs.All
               let operations = jobs.OperationsOn(job)
               let deliveries = Delivery.Of(operations, history)
               from accepted in deliveries.Where(each => each.IsAccepted).Take(1)
               from again in deliveries.Where(each => IsReturn(accepted, each)).Select(each => each.Received)
                   .Concat(operations.Where(each => each.Function is Jobs.DeadLetter or Jobs.Expired)).Take(1)
               select new Anomaly(
                   Name,
                   $"key {job.Key}: job {job.Value} returned after a confirmed accept",
                   [accepted.AckResult!, again]);
    }

    private static bool IsReturn(Delivery accepted, Delivery other) => other.Received.Index > accepted.AckSent!.Index
        && (other.IsConfirmed
            || Delivery.Between(accepted.AckResult!, other.Requested) > Jobs.RequestTimeout + Jobs.LockDuration);
}
