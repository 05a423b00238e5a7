using System.Collections.Immutable;
using Broker.Chaos.Histories.Storage;

namespace Broker.Chaos.Histories.Logs;

/// <summary>
/// Puts each key's log together from all that clients were told. Polls tell only what is committed, whatever became
/// of the operation that polled. An acknowledged send tells it too, unless it was part of a transaction that failed,
/// or of one whose outcome is not known and of which nobody has seen anything.
/// </summary>
internal sealed class KeyLogs(OperationList operations)
{
    private readonly Dictionary<int, EntryTable> _keys = [];

    public static ImmutableSortedDictionary<int, KeyLog> Read(OperationList operations)
    {
        KeyLogs logs = new(operations);
        foreach (Operation operation in operations.OfKind(kind => kind.HasAll(Contents.Sends) || HasRecords(kind)))
        {
            // What was invoked may be in the log even where the run ended before the operation did.
            foreach (Send send in operation.Sends())
            {
                logs.EntryOf(send).SentBy(operation);
            }

            if (HasRecords(operation.Kind!))
            {
                logs.TakePolls(operation);
            }
        }

        foreach (Operation operation in operations.OfKind(
            kind => kind.HasAll(Contents.Sends) && kind.Type is OperationType.Ok or OperationType.Info))
        {
            logs.TakeSends(operation);
        }

        return logs._keys.ToImmutableSortedDictionary(key => key.Key, key => new KeyLog(key.Key, key.Value));
    }

    private static bool HasRecords(OperationKind kind) =>
        kind.HasAll(Contents.Polls) && kind.Type != OperationType.Invoke;

    private void TakePolls(Operation operation)
    {
        foreach (Poll poll in operation.Polls())
        {
            foreach ((int key, ImmutableArray<PlacedValue> values) in poll.ByKey)
            {
                EntryTable table = TableOf(key);
                foreach (PlacedValue placed in values)
                {
                    table.EntryOf(placed.Value).PolledBy(operation, placed.Offset);
                }
            }
        }
    }

    private void TakeSends(Operation operation)
    {
        List<Send> sends = operation.Sends();
        if (operation.Type == OperationType.Info && !sends.Exists(send => EntryOf(send).HasReader))
        {
            return;
        }

        foreach (Send send in sends)
        {
            if (send.Offset is { } offset)
            {
                EntryOf(send).FoundAt(offset, operation);
            }
        }
    }

    private Entry EntryOf(Send send) => TableOf(send.Key).EntryOf(send.Value);

    private EntryTable TableOf(int key) =>
        _keys.TryGetValue(key, out EntryTable? table) ? table : _keys[key] = new EntryTable(operations);
}
