using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Queues;

/// <summary>A delayed job does not arrive early. Delays use the wall clock, so a clock fault ends the check.</summary>
internal sealed class EarlyJob : IChecker
{
    // Record timestamps are truncated to milliseconds.
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(2);

    public string Name => "early-job";

    public IEnumerable<Anomaly> Check(History history)
    {
        long end = history.With(name => name == $"{Functions.Start}clock").FirstOrDefault()?.Index ?? long.MaxValue;
        JobIndex jobs = JobIndex.Of(history);
        return from sent in history.Operations.OfKind(
                   kind => jobs.Count > 0 && kind.Type == OperationType.Invoke && kind.HasAll(Contents.Sends))
               from send in sent.Sends()
               where Jobs.DelayOf(send.Value) is not null
               from first in Delivery.Of(jobs.OperationsOn(new Register(send.Key, send.Value)), history).Take(1)
               let early = Jobs.DelayOf(send.Value) - Delivery.Between(sent, first.Received)
               where early > Tolerance && first.Received.Index < end
               select new Anomaly(
                   Name,
                   $"key {send.Key}: job {send.Value} arrived {early?.TotalMilliseconds:F0} ms early",
                   [sent, first.Received]);
    }
}
