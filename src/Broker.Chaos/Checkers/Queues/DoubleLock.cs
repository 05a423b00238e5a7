using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Queues;

/// <summary>
/// One leader never gives a job to a worker while another holds its lock. Locks end with their leader, connection and
/// timeout, so an overlap counts if both acknowledgements were confirmed, or if none of those can have ended.
/// </summary>
internal sealed class DoubleLock : IChecker
{
    public string Name => "double-lock";

    public IEnumerable<Anomaly> Check(History history)
    {
        Operation[] nemesis =
            [.. history.Operations.OfKind(kind => kind.IsNemesis && kind.Function != Jobs.Queue)];
        JobIndex jobs = JobIndex.Of(history);
        return from job in jobs.All
               let deliveries = Delivery.Of(jobs.OperationsOn(job), history)
               where deliveries.Count > 1
               from first in deliveries
               from second in deliveries
               where first.Received.Index < second.Received.Index && second.Received.Index < first.AckSent?.Index
               where (first.IsConfirmed && second.IsConfirmed) || IsUndisturbed(nemesis, first, second)
               select new Anomaly(
                   Name,
                   $"key {job.Key}: job {job.Value} was locked by processes {first.Received.Process} "
                   + $"and {second.Received.Process} at once",
                   [first.Received, second.Received, first.AckResult!]);
    }

    private static bool IsUndisturbed(Operation[] nemesis, Delivery first, Delivery second)
    {
        Operation at = second.Received;
        return Count(Functions.Start) == Count(Functions.Stop)
            && nemesis.All(each => Delivery.Between(each, at).Duration() > Jobs.LockDuration)
            && Delivery.Between(first.Requested, at) < Jobs.LockDuration / 3
            && Delivery.Between(second.Requested, at) < Jobs.LockDuration / 3;

        int Count(string prefix) =>
            nemesis.Count(each => each.Index < at.Index && each.Function.StartsWith(prefix, StringComparison.Ordinal));
    }
}
