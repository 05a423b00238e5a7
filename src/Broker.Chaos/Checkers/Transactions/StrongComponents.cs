using Broker.Chaos.Histories.Storage;

namespace Broker.Chaos.Checkers.Transactions;

/// <summary>
/// The sets of nodes of a graph that can all be reached from each other, by Tarjan's algorithm (Depth-first search
/// and linear graph algorithms, 1972), with a stack of its own because paths are as long as histories.
/// </summary>
internal sealed class StrongComponents(OperationGraph graph)
{
    private const int None = -1;

    private readonly PackedLongs _order = new();
    private readonly PackedLongs _lowest = new();
    private readonly PackedLongs _components = new();
    private readonly Stack<int> _open = new();
    private readonly Stack<(int Node, int NextEdge)> _path = new();
    private int _visited;

    /// <summary>One node of each component that has several, as soon as the component is complete.</summary>
    /// <param name="count">The number of nodes.</param>
    public IEnumerable<int> Find(int count)
    {
        for (int root = 0; root < count; root++)
        {
            if (graph.FirstEdgeOf(root) != None && _order[root] == None)
            {
                Enter(root);
            }

            while (_path.TryPop(out (int Node, int NextEdge) at))
            {
                if (at.NextEdge != None)
                {
                    Follow(at.Node, at.NextEdge);
                }
                else if (Leave(at.Node) > 1)
                {
                    yield return at.Node;
                }
            }
        }
    }

    /// <summary>Whether a node is in the component of one that <see cref="Find"/> returned.</summary>
    public bool AreTogether(int found, int node) => _components[node] == found;

    private void Enter(int node)
    {
        _order[node] = _lowest[node] = _visited++;
        _open.Push(node);
        _path.Push((node, graph.FirstEdgeOf(node)));
    }

    private void Follow(int node, int edge)
    {
        _path.Push((node, graph.EdgeAfter(edge)));
        int to = graph.TargetOf(edge);
        if (_order[to] == None)
        {
            Enter(to);
        }
        else if (_components[to] == None)
        {
            _lowest[node] = Math.Min(_lowest[node], _order[to]);
        }
    }

    /// <summary>Returns the size of the component that the node completes, or 0.</summary>
    private int Leave(int node)
    {
        if (_path.TryPeek(out (int Node, int NextEdge) parent))
        {
            _lowest[parent.Node] = Math.Min(_lowest[parent.Node], _lowest[node]);
        }

        int size = 0;
        for (; _lowest[node] == _order[node] && _components[node] == None; size++)
        {
            _components[_open.Pop()] = node;
        }

        return size;
    }
}
