using System.Collections.Immutable;

namespace Broker.Chaos.Histories.Logs;

/// <summary>
/// Puts each key's log together from all that clients were told. Polls tell only what is committed, whatever became
/// of the operation that polled. An acknowledged send tells it too, unless it was part of a transaction that failed,
/// or of one whose outcome is not known and of which nobody has seen anything.
/// </summary>
internal static class KeyLogs
{
    public static ImmutableSortedDictionary<int, KeyLog> Read(ImmutableArray<Operation> operations)
    {
        Dictionary<int, Dictionary<long, Entry>> keys = [];
        foreach (Operation operation in operations)
        {
            if (operation.Type == OperationType.Invoke)
            {
                // What was invoked may be in the log even where the run ended before the operation did.
                operation.Sends().ForEach(send => EntryOf(keys, send.Key, send.Value).IsSent = true);
            }
            else
            {
                operation.Sends().ForEach(send => Wrote(operation, EntryOf(keys, send.Key, send.Value)));
                TakePolls(keys, operation);
            }
        }

        foreach (Operation operation in operations)
        {
            TakeSends(keys, operation);
        }

        return keys.ToImmutableSortedDictionary(key => key.Key, key => new KeyLog(key.Key, key.Value));
    }

    private static void Wrote(Operation operation, Entry entry) => (entry.Writer, entry.IsSent) = (operation, true);

    private static void TakePolls(Dictionary<int, Dictionary<long, Entry>> keys, Operation operation)
    {
        foreach ((int key, ImmutableArray<PlacedValue> values) in operation.Polls().SelectMany(poll => poll.ByKey))
        {
            Dictionary<long, Entry> entries = EntriesOf(keys, key);
            foreach (PlacedValue placed in values)
            {
                Entry entry = EntryOf(entries, placed.Value);
                entry.FoundAt(placed.Offset, operation);
                entry.Witness ??= operation;
                if (operation.Type == OperationType.Ok)
                {
                    entry.Reader ??= operation;
                }
            }
        }
    }

    private static void TakeSends(Dictionary<int, Dictionary<long, Entry>> keys, Operation operation)
    {
        List<Send> sends = operation.Sends();
        bool isThere = operation.Type switch
        {
            OperationType.Ok => true,
            OperationType.Info => sends.Exists(send => EntryOf(keys, send.Key, send.Value).Reader is not null),
            _ => false,
        };
        foreach (Send send in isThere ? sends : [])
        {
            if (send.Offset is { } offset)
            {
                EntryOf(keys, send.Key, send.Value).FoundAt(offset, operation);
            }
        }
    }

    private static Entry EntryOf(Dictionary<int, Dictionary<long, Entry>> keys, int key, long value) =>
        EntryOf(EntriesOf(keys, key), value);

    private static Dictionary<long, Entry> EntriesOf(Dictionary<int, Dictionary<long, Entry>> keys, int key)
    {
        if (!keys.TryGetValue(key, out Dictionary<long, Entry>? entries))
        {
            keys.Add(key, entries = []);
        }

        return entries;
    }

    private static Entry EntryOf(Dictionary<long, Entry> entries, long value)
    {
        if (!entries.TryGetValue(value, out Entry? entry))
        {
            entries.Add(value, entry = new Entry(value));
        }

        return entry;
    }
}
