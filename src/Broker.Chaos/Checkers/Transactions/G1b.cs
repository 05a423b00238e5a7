using Broker.Chaos.Checkers.Logs;
using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Logs;

namespace Broker.Chaos.Checkers.Transactions;

/// <summary>
/// Intermediate read: somebody polled a part of what a transaction wrote to a key, and went on past another part. A
/// poll that ends in the midst of a transaction is none: the next one has the rest.
/// </summary>
internal sealed class G1b : IChecker
{
    public string Name => "G1b";

    public IEnumerable<Anomaly> Check(History history) =>
        from stride in Strides.Of(history)
        let log = history.Logs[stride.Key]
        from place in log.Between(stride.From, stride.To)
        where place.Entry.WriterKind?.Function == Functions.Txn
        let writer = place.Entry.Writer!
        let polled = writer.Sends().Find(send => send.Key == stride.Key && IsPolled(send, stride))
        where polled is not null
        select new Anomaly(
            Name,
            $"key {stride.Key}: process {stride.After.Process} polled {polled.Value} and skipped to offset "
            + $"{stride.To}, past {place.Entry.Value} at offset {place.Offset} of the same transaction",
            [writer, .. stride.Proof]);

    private static bool IsPolled(Send send, Stride stride) =>
        stride.Before.Polls().Concat(stride.After.Polls())
            .Any(poll => poll.ByKey.TryGetValue(send.Key, out var values) &&
                         values.Any(placed => placed.Value == send.Value));
}
