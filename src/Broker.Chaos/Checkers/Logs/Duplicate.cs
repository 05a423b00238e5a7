using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Logs;

/// <summary>One value stands at several offsets, though it was sent once by an idempotent producer.</summary>
internal sealed class Duplicate : IChecker
{
    public string Name => "duplicate";

    public IEnumerable<Anomaly> Check(History history) =>
        from log in history.Logs.Values
        from entry in log.Entries
        where entry.IsDuplicate
        select new Anomaly(
            Name,
            $"key {log.Key}: value {entry.Value} is at offsets " +
            string.Join(" and ", entry.Places.Select(place => place.Offset)),
            [.. entry.Places.Select(place => place.Teller.Around(log.Key, place.Offset))]);
}
