using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Transactions;

/// <summary>Aborted read: somebody polled what certainly was not written.</summary>
internal sealed class G1a : IChecker
{
    public string Name => "G1a";

    public IEnumerable<Anomaly> Check(History history) =>
        from log in history.Logs.Values
        from entry in log.Entries
        where entry is { WriterKind.Type: OperationType.Fail, HasWitness: true }
        select new Anomaly(
            Name,
            $"key {log.Key}: value {entry.Value} failed or was aborted, but was polled at offset {entry.Offset}",
            [entry.Writer!.Around(log.Key, entry.Offset), entry.Witness!.Around(log.Key, entry.Offset)]);
}
