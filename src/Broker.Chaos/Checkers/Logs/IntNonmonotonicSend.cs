using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Logs;

/// <summary>One operation sent one value after the other, and they stand the other way round.</summary>
internal sealed class IntNonmonotonicSend : IChecker
{
    public string Name => "int-nonmonotonic-send";

    public IEnumerable<Anomaly> Check(History history) =>
        from pair in SentPairs.Of(history)
        where pair.Second.Offset <= pair.First.Offset
        select new Anomaly(
            Name,
            $"key {pair.Key}: {pair.First.Entry.Value} was sent before {pair.Second.Entry.Value}; they are at offsets "
            + $"{pair.First.Offset} and {pair.Second.Offset}",
            [pair.By]);
}
