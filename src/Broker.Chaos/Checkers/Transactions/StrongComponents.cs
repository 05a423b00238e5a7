namespace Broker.Chaos.Checkers.Transactions;

/// <summary>
/// The sets of nodes of a graph that can all be reached from each other, by Tarjan's algorithm (Depth-first search
/// and linear graph algorithms, 1972), with a stack of its own because paths are as long as histories.
/// </summary>
internal sealed class StrongComponents(IReadOnlyList<List<(int To, int Key)>> edges)
{
    private const int Unvisited = -1;

    private readonly int[] _order = Filled(edges.Count);
    private readonly int[] _lowest = new int[edges.Count];
    private readonly int[] _component = Filled(edges.Count);
    private readonly Stack<int> _open = new();
    private readonly Stack<(int Node, int NextEdge)> _path = new();
    private int _visited;
    private int _found;

    /// <summary>Of each node the number of its component.</summary>
    public int[] Find()
    {
        for (int node = 0; node < edges.Count; node++)
        {
            if (_order[node] == Unvisited)
            {
                Walk(node);
            }
        }

        return _component;
    }

    private void Walk(int root)
    {
        Enter(root);
        while (_path.TryPop(out (int Node, int NextEdge) at))
        {
            if (at.NextEdge == edges[at.Node].Count)
            {
                Leave(at.Node);
                continue;
            }

            _path.Push((at.Node, at.NextEdge + 1));
            int to = edges[at.Node][at.NextEdge].To;
            if (_order[to] == Unvisited)
            {
                Enter(to);
            }
            else if (_component[to] == Unvisited)
            {
                _lowest[at.Node] = Math.Min(_lowest[at.Node], _order[to]);
            }
        }
    }

    private void Enter(int node)
    {
        _order[node] = _lowest[node] = _visited++;
        _open.Push(node);
        _path.Push((node, 0));
    }

    private void Leave(int node)
    {
        if (_path.TryPeek(out (int Node, int NextEdge) parent))
        {
            _lowest[parent.Node] = Math.Min(_lowest[parent.Node], _lowest[node]);
        }

        if (_lowest[node] != _order[node])
        {
            return;
        }

        int member;
        do
        {
            member = _open.Pop();
            _component[member] = _found;
        }
        while (member != node);

        _found++;
    }

    private static int[] Filled(int count)
    {
        int[] all = new int[count];
        Array.Fill(all, Unvisited);
        return all;
    }
}
