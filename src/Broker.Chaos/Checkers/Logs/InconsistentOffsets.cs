using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Logs;

/// <summary>Clients were told of different values at the same offset.</summary>
internal sealed class InconsistentOffsets : IChecker
{
    public string Name => "inconsistent-offsets";

    public IEnumerable<Anomaly> Check(History history) =>
        from log in history.Logs.Values
        from at in Enumerable.Range(1, Math.Max(0, log.Places.Length - 1))
            .Where(next => log.OffsetAt(next - 1) == log.OffsetAt(next))
        let first = log.Places[at - 1]
        let second = log.Places[at]
        select new Anomaly(
            Name,
            $"key {log.Key}: offset {first.Offset} has both values {first.Entry.Value} and {second.Entry.Value}",
            [first.Teller.Around(log.Key, first.Offset), second.Teller.Around(log.Key, second.Offset)]);
}
