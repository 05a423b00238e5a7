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
        HashSet<(int Key, long Offset)> polled = [];
        Dictionary<int, (long Offset, Operation By)> committed = [];
        foreach (Operation operation in history.Completions)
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
            from place in history.Logs[key.Key].Between(Entry.Nowhere, key.Value.Offset).ToArray()
            where !polled.Contains((key.Key, place.Offset))
            select new Anomaly(
                Name,
                $"key {key.Key}: the group resumed at offset {key.Value.Offset}, but no member polled value "
                + $"{place.Entry.Value} at offset {place.Offset}",
                [place.Teller.Around(key.Key, place.Offset), key.Value.By]);
    }

    private static void Poll(
        Operation operation,
        History history,
        HashSet<(int Key, long Offset)> polled,
        Dictionary<int, (long Offset, Operation By)> committed)
    {
        bool isTransaction = operation.Function == Functions.Txn;
        if (isTransaction && !GroupTransactions.IsCommitted(operation, history))
        {
            return;
        }

        foreach (Poll poll in operation.Polls())
        {
            polled.UnionWith(poll.ByKey.SelectMany(
                each => each.Value.Select(placed => (each.Key, placed.Offset))));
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
