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
        long end = history.Operations.FirstOrDefault(each => each.Function == $"{Functions.Start}clock")?.Index
            ?? long.MaxValue;
        ILookup<Register, Delivery> deliveries = Delivery.ByJob(history);
        return from sent in history.Operations
               where sent.Type == OperationType.Invoke
               from send in sent.Sends()
               from first in deliveries[new Register(send.Key, send.Value)].Take(1)
               let early = Jobs.DelayOf(send.Value) - Delivery.Between(sent, first.Received)
               where early > Tolerance && first.Received.Index < end
               select new Anomaly(
                   Name,
                   $"key {send.Key}: job {send.Value} arrived {early?.TotalMilliseconds:F0} ms early",
                   [sent, first.Received]);
    }
}
