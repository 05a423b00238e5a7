using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Logs;

/// <summary>Acknowledged, and in the end nobody has ever polled it. One anomaly a key.</summary>
internal sealed class Unseen : IChecker
{
    private const int Examples = 4;

    public string Name => "unseen";

    public IEnumerable<Anomaly> Check(History history) =>
        from log in history.Logs.Values
        let unseen = log.Entries.Where(entry => entry is { HasReader: false, WriterKind.Type: OperationType.Ok })
        let count = unseen.Count()
        where count > 0
        let examples = unseen.Smallest(Examples, entry => entry.WriterIndex)
        select new Anomaly(
            Name,
            $"key {log.Key}: {count} acknowledged {(count == 1 ? "value was" : "values were")} never polled: " +
            string.Join(", ", examples.Select(entry => entry.Value)) + (count > Examples ? ", …" : ""),
            [.. examples.Select(entry => entry.Writer!.Around(log.Key, entry.Offset))]);
}
