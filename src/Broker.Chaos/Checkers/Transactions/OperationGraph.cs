using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Storage;

namespace Broker.Chaos.Checkers.Transactions;

/// <summary>One operation came before another, by what happened to a key. Operations are their indexes.</summary>
internal readonly record struct Edge(int From, int To, int Key);

/// <summary>
/// Finds cycles among operations. Nearly all edges lead to a later operation, and a cycle must come back: it lies
/// within a window of overlapping backward edges. Only the edges within a window are stored.
/// </summary>
internal sealed class OperationGraph
{
    // Each operation's edges are a linked list.
    private readonly PackedLongs _firstEdges = new();
    private readonly PackedLongs _nextEdges = new();
    private readonly PackedLongs _targets = new();
    private readonly PackedLongs _keys = new();

    // The searches for cycles share these, because each stays within its own component.
    private readonly PackedLongs _reachedFrom = new();
    private readonly PackedLongs _reachedBy = new();
    private int _edges;

    /// <summary>
    /// A short cycle of each set of operations that all come before each other: every operation with the key by which
    /// it is before the next one, and the last before the first.
    /// </summary>
    /// <param name="edges">Enumerated twice.</param>
    public static IEnumerable<List<(Operation Operation, int Key)>> Cycles(History history, IEnumerable<Edge> edges)
    {
        int count = history.Operations.Count;
        if (Build(edges, count) is not { } graph)
            return [];

        StrongComponents components = new(graph);
        return components.Find(count).Select(start => graph.ShortestCycle(start, components)
            .ConvertAll(step => (history.Operations[step.Index], step.Key)));
    }

    /// <summary>-1 if the operation has no edge.</summary>
    public int FirstEdgeOf(int operation) => (int)_firstEdges[operation];

    /// <summary>-1 after an operation's last edge.</summary>
    public int EdgeAfter(int edge) => (int)_nextEdges[edge];

    public int TargetOf(int edge) => (int)_targets[edge];

    private static OperationGraph? Build(IEnumerable<Edge> edges, int count)
    {
        if (WindowsOf(edges, count) is not { } windows)
            return null;

        OperationGraph graph = new();
        foreach (Edge edge in edges)
        {
            if (edge.From != edge.To && windows[edge.From] >= 0 && windows[edge.From] == windows[edge.To])
                graph.Add(edge);
        }

        return graph;
    }

    /// <summary>For each operation, the start of its window or -1. Null if no edge leads backwards.</summary>
    private static PackedLongs? WindowsOf(IEnumerable<Edge> edges, int count)
    {
        // At first, the latest operation that has an edge back to each.
        PackedLongs? windows = null;
        foreach (Edge edge in edges.Where(edge => edge.From > edge.To))
        {
            windows ??= new PackedLongs();
            windows[edge.To] = Math.Max(windows[edge.To], edge.From);
        }

        (long start, long end) = (-1, -1);
        for (int index = 0; windows is not null && index < count; index++)
        {
            start = index > end ? index : start;
            end = Math.Max(end, windows[index]);
            if (index <= end)
                windows[index] = start;
        }

        return windows;
    }

    private void Add(Edge edge)
    {
        (_targets[_edges], _keys[_edges], _nextEdges[_edges]) = (edge.To, edge.Key, _firstEdges[edge.From]);
        _firstEdges[edge.From] = _edges++;
    }

    /// <summary>Breadth first, within the component, until the start is reached again.</summary>
    private List<(int Index, int Key)> ShortestCycle(int start, StrongComponents components)
    {
        Queue<int> next = new([start]);
        while (_reachedFrom[start] < 0)
        {
            int from = next.Dequeue();
            for (int edge = FirstEdgeOf(from); edge >= 0; edge = EdgeAfter(edge))
            {
                int to = TargetOf(edge);
                if (components.AreTogether(start, to) && _reachedFrom[to] < 0)
                {
                    (_reachedFrom[to], _reachedBy[to]) = (from, _keys[edge]);
                    next.Enqueue(to);
                }
            }
        }

        List<(int, int)> cycle = [];
        int at = start;
        do
        {
            (at, int key) = ((int)_reachedFrom[at], (int)_reachedBy[at]);
            cycle.Add((at, key));
        }
        while (at != start);

        cycle.Reverse();
        return cycle;
    }
}
