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
            [.. history.Operations.Where(each => each.Process == Operation.Nemesis && each.Function != Jobs.Queue)];
        return from job in Delivery.ByJob(history)
               from first in job
               from second in job
               where first.Received.Index < second.Received.Index && second.Received.Index < first.AckSent?.Index
               where (first.IsConfirmed && second.IsConfirmed) || IsUndisturbed(nemesis, first, second)
               select new Anomaly(
                   Name,
                   $"key {job.Key.Key}: job {job.Key.Value} was locked by processes {first.Received.Process} "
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
