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
        Dictionary<int, Ends> ends = [];
        Ends EndsOfKey(int key) => ends.TryGetValue(key, out Ends known)
            ? known
            : ends[key] = EndsOf(history.Logs[key], history);

        return
            from operation in history.CompletionsOf(kind => kind.Function == Functions.Txn
                && kind.Type != OperationType.Fail && kind.HasAll(Contents.Sends | Contents.SeveralSteps))
            let sends = operation.Sends()
                .ConvertAll(send => (send.Key, Entry: history.Logs[send.Key].Find(send.Value)!))
            let seen = sends.Find(send => send.Entry.HasWitness)
            where seen.Entry is not null
            from missing in sends.Where(send => !send.Entry.HasWitness)
            where EndsOfKey(missing.Key).IsBeyond(missing.Entry, seen.Entry.Witness!)
            select new Anomaly(
                Name,
                $"value {seen.Entry.Value} of key {seen.Key} was polled, but value {missing.Entry.Value} of key "
                + $"{missing.Key} from the same transaction was not",
                [operation, seen.Entry.Witness!.Around(seen.Key, seen.Entry.Offset)]);
    }

    private static Ends EndsOf(KeyLog log, History history)
    {
        Ends ends = new(Entry.Nowhere, -1);
        foreach (Place place in log.Places.Where(place => place.Entry.HasWitness))
        {
            long sent = place.Entry.WriterIndex is >= 0 and var writer ? history.Pairs.PartnerOf(writer) : -1;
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
            missing.IsPlaced ? Offset > missing.Offset : Sent > seen.Index;
    }
}
