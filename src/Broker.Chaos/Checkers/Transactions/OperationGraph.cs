using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Transactions;

/// <summary>Operations, and which of them came before which others, by what happened to some key.</summary>
internal sealed class OperationGraph
{
    private readonly List<Operation> _operations = [];
    private readonly Dictionary<long, int> _numbers = [];
    private readonly List<List<(int To, int Key)>> _edges = [];

    public void Add(Operation before, Operation after, int key)
    {
        if (!ReferenceEquals(before, after))
        {
            int from = NumberOf(before);
            _edges[from].Add((NumberOf(after), key));
        }
    }

    /// <summary>
    /// A short cycle of each set of operations that all come before each other: every operation with the key by which
    /// it is before the next one, and the last before the first.
    /// </summary>
    public IEnumerable<IReadOnlyList<(Operation Operation, int Key)>> Cycles()
    {
        int[] component = new StrongComponents(_edges).Find();
        var members = component.Select((set, number) => (set, number)).GroupBy(each => each.set, each => each.number);
        return members.Where(set => set.Skip(1).Any()).Select(set => ShortestFrom(set.First(), component));
    }

    private int NumberOf(Operation operation)
    {
        if (!_numbers.TryGetValue(operation.Index, out int number))
        {
            number = _operations.Count;
            _numbers.Add(operation.Index, number);
            _operations.Add(operation);
            _edges.Add([]);
        }

        return number;
    }

    /// <summary>Breadth first, within the component, until the start is reached again.</summary>
    private List<(Operation Operation, int Key)> ShortestFrom(int start, int[] component)
    {
        Dictionary<int, (int From, int Key)> reached = [];
        Queue<int> next = new([start]);
        while (!reached.ContainsKey(start))
        {
            int from = next.Dequeue();
            foreach ((int to, int key) in _edges[from])
            {
                if (component[to] == component[start] && reached.TryAdd(to, (from, key)))
                {
                    next.Enqueue(to);
                }
            }
        }

        List<(Operation, int)> cycle = [];
        int at = start;
        do
        {
            (at, int key) = reached[at];
            cycle.Add((_operations[at], key));
        }
        while (at != start);

        cycle.Reverse();
        return cycle;
    }
}
