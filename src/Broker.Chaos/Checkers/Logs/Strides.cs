using System.Collections.Immutable;
using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Logs;

namespace Broker.Chaos.Checkers.Logs;

/// <summary>
/// How readers went through the logs, as far as they are bound to go on where they left off. A process with
/// partitions of its own is, from one operation to the next, but for those that were not done: they are read again. A
/// member of a group is not, because partitions come and go between its polls.
/// </summary>
internal sealed class Strides(History history)
{
    /// <summary>Five checkers share the strides of a history that has no more than this.</summary>
    private const int MaxShared = 1000;

    private readonly Dictionary<int, Reader> _readers = [];

    /// <summary>The strides that go backwards, or past a known record. The others say nothing.</summary>
    public static IEnumerable<Stride> Of(History history)
    {
        List<Stride> first = history.Derive(_ => Find(history).Take(MaxShared + 1).ToList());
        return first.Count <= MaxShared ? first : Find(history);
    }

    private static IEnumerable<Stride> Find(History history) => history
        .CompletionsOf(kind => kind.Function is Functions.Assign or Functions.Subscribe || kind.HasAll(Contents.Polls))
        .SelectMany(new Strides(history).Take);

    private List<Stride> Take(Operation operation)
    {
        if (!_readers.TryGetValue(operation.Process, out Reader? reader))
        {
            _readers.Add(operation.Process, reader = new Reader(history));
        }

        switch (operation.Function)
        {
            case Functions.Assign when operation is { Type: not OperationType.Fail, Value: Keys keys }:
                reader.Assign(keys, operation);
                return [];
            case Functions.Subscribe when operation.Type != OperationType.Fail:
                reader.IsMember = true;
                reader.Left.Clear();
                return [];
            default:
                return reader.Read(operation);
        }
    }

    private sealed class Reader(History history)
    {
        public bool IsMember { get; set; }

        /// <summary>Of each key the last offset that was polled, and the index of the operation.</summary>
        public Dictionary<int, (long Offset, int By)> Left { get; private set; } = [];

        public void Assign(Keys keys, Operation operation)
        {
            IsMember = false;
            Left = keys.FromBeginning
                ? keys.All.ToDictionary(key => key, _ => (Entry.Nowhere, (int)operation.Index))
                : Left.Where(left => keys.All.Contains(left.Key)).ToDictionary();
        }

        public List<Stride> Read(Operation operation)
        {
            List<Stride> found = [];
            Dictionary<int, (long Offset, int By)> now = [];
            foreach (Poll poll in operation.Polls())
            {
                if (IsMember)
                {
                    now.Clear();
                }

                foreach ((int key, ImmutableArray<PlacedValue> values) in poll.ByKey)
                {
                    Read(key, values, operation, now, found);
                }
            }

            if (operation.Type == OperationType.Ok && !IsMember)
            {
                foreach ((int key, (long Offset, int By) left) in now)
                {
                    Left[key] = left;
                }
            }

            return found;
        }

        private void Read(
            int key,
            ImmutableArray<PlacedValue> values,
            Operation operation,
            Dictionary<int, (long Offset, int By)> now,
            List<Stride> found)
        {
            if (values.IsEmpty)
            {
                return;
            }

            KeyLog log = history.Logs[key];
            bool isKnown = now.TryGetValue(key, out var left) || Left.TryGetValue(key, out left);
            foreach (PlacedValue placed in values)
            {
                if (isKnown && (placed.Offset <= left.Offset || !log.Between(left.Offset, placed.Offset).IsEmpty))
                {
                    found.Add(new Stride(key, left.Offset, placed.Offset, history.Operations[left.By], operation));
                }

                (isKnown, left) = (true, (placed.Offset, (int)operation.Index));
            }

            now[key] = left;
        }
    }
}
