using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Logs;

/// <summary>One operation polled records of one key twice, or not in the order in which they stand.</summary>
internal sealed class IntNonmonotonicPoll : IChecker
{
    public string Name => "int-nonmonotonic-poll";

    public IEnumerable<Anomaly> Check(History history) =>
        from stride in Strides.Of(history)
        where stride.IsWithinOne && stride.To <= stride.From
        select new Anomaly(
            Name,
            $"key {stride.Key}: process {stride.After.Process} polled offset {stride.To} after {stride.From}",
            [.. stride.Proof]);
}
