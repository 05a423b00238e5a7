using System.Collections;
using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Logs;

namespace Broker.Chaos.Checkers.Groups;

/// <summary>
/// The group committed an offset beyond a record that none of its members ever polled: it will never have it. What a
/// transaction polled counts if it was committed, and so were the offsets behind that.
/// </summary>
internal sealed class GroupSkip : IChecker
{
    public string Name => "group-skip";

    public IEnumerable<Anomaly> Check(History history)
    {
        HashSet<int> members = [];

        // For each key, by the index of the first place at an offset.
        Dictionary<int, BitArray> polled = [];
        Dictionary<int, (long Offset, Operation By)> committed = [];
        foreach (Operation operation in history.CompletionsOf(kind =>
            kind.Function is Functions.Subscribe or Functions.Assign or Functions.Commit
            || kind.HasAll(Contents.Polls)))
        {
            if (operation.Function == Functions.Subscribe)
            {
                members.Add(operation.Process);
            }
            else if (operation.Function == Functions.Assign)
            {
                members.Remove(operation.Process);
            }
            else if (operation is { Function: Functions.Commit, Type: OperationType.Ok, Value: Offsets offsets })
            {
                Commit(operation, offsets.ByKey, committed);
            }
            else if (members.Contains(operation.Process))
            {
                Poll(operation, history, polled, committed);
            }
        }

        return
            from key in committed
            where history.Logs.ContainsKey(key.Key)
            let log = history.Logs[key.Key]
            from place in log.Between(Entry.Nowhere, key.Value.Offset)
            where polled.GetValueOrDefault(key.Key)?[log.IndexOf(place.Offset)] != true
            select new Anomaly(
                Name,
                $"key {key.Key}: the group resumed at offset {key.Value.Offset}, but no member polled value "
                + $"{place.Entry.Value} at offset {place.Offset}",
                [place.Teller.Around(key.Key, place.Offset), key.Value.By]);
    }

    private static void Poll(
        Operation operation,
        History history,
        Dictionary<int, BitArray> polled,
        Dictionary<int, (long Offset, Operation By)> committed)
    {
        bool isTransaction = operation.Function == Functions.Txn;
        if (isTransaction && !GroupTransactions.IsCommitted(operation, history))
        {
            return;
        }

        foreach (Poll poll in operation.Polls())
        {
            foreach (var (key, values) in poll.ByKey)
            {
                KeyLog log = history.Logs[key];
                BitArray places = polled.GetValueOrDefault(key) ?? (polled[key] = new BitArray(log.Places.Count));
                foreach (PlacedValue placed in values)
                {
                    places[log.IndexOf(placed.Offset)] = true;
                }
            }

            if (isTransaction)
            {
                var next = poll.ByKey.Select(each => KeyValuePair.Create(each.Key, each.Value[^1].Offset + 1));
                Commit(operation, next, committed);
            }
        }
    }

    private static void Commit(
        Operation by,
        IEnumerable<KeyValuePair<int, long>> offsets,
        Dictionary<int, (long Offset, Operation By)> committed)
    {
        foreach ((int key, long offset) in offsets)
        {
            if (!committed.TryGetValue(key, out var before) || before.Offset < offset)
            {
                committed[key] = (offset, by);
            }
        }
    }
}
