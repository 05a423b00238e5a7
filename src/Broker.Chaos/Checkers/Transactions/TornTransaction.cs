using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Logs;

namespace Broker.Chaos.Checkers.Transactions;

/// <summary>
/// Some of what a transaction wrote was polled, so that it is committed, and some never, though its key was polled
/// further. A key was polled further than a value whose offset nobody knows if a value was polled that was sent only
/// after the transaction was seen to be committed.
/// </summary>
internal sealed class TornTransaction : IChecker
{
    public string Name => "torn-transaction";

    public IEnumerable<Anomaly> Check(History history)
    {
        Dictionary<int, Ends> ends = history.Logs.ToDictionary(log => log.Key, log => EndsOf(log.Value, history));
        return
            from operation in history.Completions
            where operation.Function == Functions.Txn && operation.Type != OperationType.Fail
            let sends = operation.Sends()
                .ConvertAll(send => (send.Key, Entry: history.Logs[send.Key].Find(send.Value)!))
            let seen = sends.Find(send => send.Entry.Witness is not null)
            where seen.Entry is not null
            from missing in sends
            where missing.Entry.Witness is null && ends[missing.Key].IsBeyond(missing.Entry, seen.Entry.Witness!)
            select new Anomaly(
                Name,
                $"value {seen.Entry.Value} of key {seen.Key} was polled, but value {missing.Entry.Value} of key "
                + $"{missing.Key} from the same transaction was not",
                [operation, seen.Entry.Witness!.Around(seen.Key, seen.Entry.Offset)]);
    }

    private static Ends EndsOf(KeyLog log, History history)
    {
        Ends ends = new(Entry.Nowhere, -1);
        foreach (Place place in log.Places.Where(place => place.Entry.Witness is not null))
        {
            long sent = place.Entry.Writer is { } writer ? history.Pairs.PartnerOf(writer)?.Index ?? -1 : -1;
            ends = new Ends(place.Offset, Math.Max(ends.Sent, sent));
        }

        return ends;
    }

    /// <summary>How far a key was polled.</summary>
    /// <param name="Offset">The highest offset.</param>
    /// <param name="Sent">The index of the latest invocation that sent one of the values.</param>
    private readonly record struct Ends(long Offset, long Sent)
    {
        public bool IsBeyond(Entry missing, Operation seen) =>
            missing.Places.IsEmpty ? Sent > seen.Index : Offset > missing.Offset;
    }
}
