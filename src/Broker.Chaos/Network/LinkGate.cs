namespace Broker.Chaos.Network;

/// <summary>The faults of the proxy's links, and the traffic that they have affected. Thread-safe.</summary>
internal sealed class LinkGate
{
    private readonly Lock _gate = new();
    private readonly HashSet<(LinkFault Fault, Link Link)> _active = [];
    private readonly Dictionary<(LinkFault, Link), LinkCounts> _counts = [];
    private TaskCompletionSource _changed = New();

    /// <returns>The links that did not have the fault before.</returns>
    public Link[] Cut(IReadOnlyCollection<Link> links, LinkFault fault)
    {
        lock (_gate)
        {
            Link[] added = [.. links.Where(link => !_active.Contains((fault, link)))];
            _active.RemoveWhere(each => each.Fault == fault);
            _active.UnionWith(links.Select(link => (fault, link)));
            _changed.SetResult();
            _changed = New();
            return added;
        }
    }

    public LinkCounts Count(IEnumerable<Link> links, LinkFault fault)
    {
        lock (_gate)
            return links.Aggregate(default(LinkCounts), (sum, link) => sum + _counts.GetValueOrDefault((fault, link)));
    }

    /// <summary>Whether the link has the fault. If so, the traffic is counted.</summary>
    public bool Affects(LinkFault fault, Link link, LinkCounts traffic)
    {
        lock (_gate)
        {
            if (!_active.Contains((fault, link)))
                return false;
            _counts[(fault, link)] = _counts.GetValueOrDefault((fault, link)) + traffic;
            return true;
        }
    }

    /// <summary>Waits until traffic may pass.</summary>
    /// <param name="flow">Its direction.</param>
    /// <param name="dial">The direction in which its connection was opened.</param>
    public async Task PassAsync(Link flow, Link dial, LinkCounts traffic, CancellationToken token)
    {
        for (; WaitFor(flow, dial, traffic) is { } change; traffic = default)
            await change.WaitAsync(token);
    }

    private static TaskCompletionSource New() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private Task? WaitFor(Link flow, Link dial, LinkCounts traffic)
    {
        lock (_gate)
        {
            bool isDropped = Affects(LinkFault.Drop, flow, traffic);
            return Affects(LinkFault.Dial, dial, traffic) || isDropped ? _changed.Task : null;
        }
    }
}
