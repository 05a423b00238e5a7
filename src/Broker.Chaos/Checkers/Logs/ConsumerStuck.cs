using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Logs;

namespace Broker.Chaos.Checkers.Logs;

/// <summary>
/// In the final reads, with all faults healed and new clients, no reader of a key came to the end of what is known to
/// be in its log, or a group did not commit up to there.
/// </summary>
internal sealed class ConsumerStuck : IChecker
{
    public string Name => "consumer-stuck";

    public IEnumerable<Anomaly> Check(History history) => CheckReaders(history).Concat(
        from operation in history.With(name => name == Functions.GroupStuck)
        select new Anomaly(Name, (operation.Value as Told)?.Text ?? Name, [operation]));

    private IEnumerable<Anomaly> CheckReaders(History history)
    {
        HashSet<int> readers = [];
        Dictionary<int, (long Offset, int By)> reached = [];
        foreach (Operation operation in history.CompletionsOf(kind =>
            kind.Function == Functions.Assign || (kind.Type == OperationType.Ok && kind.HasAll(Contents.Polls))))
        {
            if (operation is { Function: Functions.Assign, Value: Keys keys })
            {
                Begin(operation, keys, readers, reached);
            }
            else if (readers.Contains(operation.Process))
            {
                Advance(operation, reached);
            }
        }

        return
            from key in reached
            where history.Logs.GetValueOrDefault(key.Key) is { Places.IsEmpty: false }
            let last = history.Logs[key.Key].Places[^1]
            where last.Offset > key.Value.Offset
            let reader = history.Operations[key.Value.By]
            select new Anomaly(
                Name,
                $"key {key.Key}: {Describe(key.Value.Offset)}, but {last.Entry.Value} is at offset {last.Offset}",
                [last.Teller.Around(key.Key, last.Offset), reader.Around(key.Key, key.Value.Offset)]);
    }

    private static void Begin(
        Operation operation,
        Keys keys,
        HashSet<int> readers,
        Dictionary<int, (long Offset, int By)> reached)
    {
        if (operation.Type == OperationType.Ok)
            _ = keys.FromBeginning ? readers.Add(operation.Process) : readers.Remove(operation.Process);
        if (!keys.FromBeginning)
        {
            return;
        }

        // A final read that cannot even begin has reached nothing.
        foreach (int key in keys.All)
        {
            reached.TryAdd(key, (Entry.Nowhere, (int)operation.Index));
        }
    }

    private static void Advance(Operation operation, Dictionary<int, (long Offset, int By)> reached)
    {
        foreach (var (key, values) in operation.Polls().SelectMany(poll => poll.ByKey))
        {
            if (!values.IsEmpty && reached.TryGetValue(key, out var before) && before.Offset < values[^1].Offset)
            {
                reached[key] = (values[^1].Offset, (int)operation.Index);
            }
        }
    }

    private static string Describe(long offset) =>
        offset == Entry.Nowhere ? "the final reads found nothing" : $"the final reads ended at offset {offset}";
}
