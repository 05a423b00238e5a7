using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Logs;

/// <summary>Acknowledged, and in the end nobody has ever polled it. One anomaly a key.</summary>
internal sealed class Unseen : IChecker
{
    private const int Examples = 4;

    public string Name => "unseen";

    public IEnumerable<Anomaly> Check(History history) =>
        from log in history.Logs.Values
        let unseen = log.Entries
            .Where(entry => entry.Reader is null && entry.Writer?.Type == OperationType.Ok)
            .OrderBy(entry => entry.Writer!.Index)
            .ToList()
        where unseen.Count > 0
        select new Anomaly(
            Name,
            $"key {log.Key}: {unseen.Count} acknowledged {(unseen.Count == 1 ? "value was" : "values were")} " +
            "never polled: " +
            string.Join(", ", unseen.Take(Examples).Select(entry => entry.Value)) +
            (unseen.Count > Examples ? ", …" : ""),
            [.. unseen.Take(Examples).Select(entry => entry.Writer!.Around(log.Key, entry.Offset))]);
}
