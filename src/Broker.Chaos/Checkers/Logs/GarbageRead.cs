using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Logs;

namespace Broker.Chaos.Checkers.Logs;

/// <summary>
/// Somebody polled what nobody ever sent to that key: it is from another partition, or from a topic that had the name
/// before.
/// </summary>
internal sealed class GarbageRead : IChecker
{
    public string Name => "garbage-read";

    public IEnumerable<Anomaly> Check(History history) =>
        from log in history.Logs.Values
        from entry in log.Entries
        where entry is { IsSent: false, HasWitness: true }
        select new Anomaly(
            Name,
            $"key {log.Key}: value {entry.Value} was polled at offset {entry.Offset}, but was never sent to that key",
            [entry.Witness!.Around(log.Key, entry.Offset)]);
}
