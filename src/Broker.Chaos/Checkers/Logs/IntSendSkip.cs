using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Logs;

/// <summary>
/// Between two values of one operation stands somebody else's. Kafka does not keep writers apart, not even
/// transactions, so this is told, but no failure.
/// </summary>
internal sealed class IntSendSkip : IChecker
{
    public string Name => "int-send-skip";

    public IEnumerable<Anomaly> Check(History history) =>
        from pair in SentPairs.Of(history)
        let between = history.Logs[pair.Key].Between(pair.First.Offset, pair.Second.Offset)
        where between.Length > 0
        select new Anomaly(
            Name,
            $"key {pair.Key}: value {between[0].Entry.Value} at offset {between[0].Offset} is between "
            + $"{pair.First.Entry.Value} and {pair.Second.Entry.Value}",
            [pair.By, between[0].Teller.Around(pair.Key, between[0].Offset)]);
}
