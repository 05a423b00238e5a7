using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Logs;

/// <summary>A reader polled again what it had polled, or something before it.</summary>
internal sealed class NonmonotonicPoll : IChecker
{
    public string Name => "nonmonotonic-poll";

    public IEnumerable<Anomaly> Check(History history) =>
        from stride in Strides.Of(history)
        where !stride.IsWithinOne && stride.To <= stride.From
        select new Anomaly(
            Name,
            $"key {stride.Key}: process {stride.After.Process} polled offset {stride.To} after {stride.From}",
            [.. stride.Proof]);
}
