namespace Broker.Chaos.Harness.Operators.Rules;

/// <summary>
/// Predicts where dead letters and due messages go. One that a target refuses, or that is kept without a route, waits
/// invisibly and holds up later ones of its queue. Those must arrive by the end of the sequence.
/// </summary>
internal sealed class ForwardedMessages
{
    private readonly List<MessageCopy> _waiting = [];

    /// <summary>The queues whose dead letters may ever have had to wait.</summary>
    private readonly HashSet<string> _blocked = [];

    /// <summary>The queues that a message may have been dead-lettered from. A cycle ends at such a queue.</summary>
    private readonly HashSet<string> _sources = [];

    /// <summary>The messages that a consumer got from a target before any view showed them there.</summary>
    private readonly HashSet<int> _received = [];

    public IReadOnlyList<MessageCopy> Waiting => _waiting;

    public void Receive(int id)
    {
        if (_waiting.RemoveAll(each => each.Id == id) == 0)
            _received.Add(id);
    }

    public void Forget(string queue)
    {
        _waiting.RemoveAll(each => each.Queue == queue);
        _blocked.Remove(queue);
    }

    public void Observe(RuleView before, RuleView after)
    {
        foreach (RuleView view in new[] { before, after })
        {
            _sources.UnionWith(view.Queues.Where(each => each.Forwards).Select(each => each.Name));
            _blocked.UnionWith(view.Queues.Where(each => CanBlock(view, each)).Select(each => each.Name));
        }

        // A write that was in flight can arrive by a route that no longer exists.
        _waiting.RemoveAll(letter => MayHaveEnded(letter, before, after)
            || after.Queues.Any(queue => queue.Has(letter.Id) && before[queue.Name]?.Has(letter.Id) != true));
    }

    public bool IsUnroutable(MessageCopy copy, RuleView before, RuleView after) =>
        !_blocked.Contains(copy.Queue) && RouteOf(copy, before) is [] && RouteOf(copy, after) is [];

    /// <summary>Returns the queues that must get this copy now. It may have left under either view.</summary>
    public string[] Send(MessageCopy copy, RuleView before, RuleView after)
    {
        if (!_blocked.Contains(copy.Queue))
            return [.. RouteOf(copy, before).Intersect(RouteOf(copy, after)).Where(to => !MayBeCycle(copy, to, after))];
        if (!_received.Remove(copy.Id) && !MayHaveEnded(copy, before, after))
            _waiting.Add(copy);
        return [];
    }

    private static string[] RouteOf(MessageCopy copy, RuleView view) =>
        view[copy.Queue] is { } source ? view.Forward(source, copy.Key) : [];

    private static bool CanBlock(RuleView view, QueueView source) => source.Forwards
        && (source.Rules.Limit(DisplayedRules.Expires) is not null
            || RuleView.Keys.Select(key => view.Forward(source, key)).Any(route =>
                (source.KeepsUnrouted && route.All(to => view[to]?.Forwards == true))
                || route.Any(to => view[to]?.Rules.RefusesBeyond is not null)));

    /// <summary>A consumer's rejection breaks a cycle.</summary>
    private bool MayBeCycle(MessageCopy copy, string target, RuleView view) =>
        view[copy.Queue] is { HoldsDelays: false } && _sources.Contains(target)
        && !copy.Causes.SetEquals([MessageCopy.Rejected]);

    private bool MayHaveEnded(MessageCopy copy, RuleView before, RuleView after) => new[] { before, after }.Any(view =>
        view[copy.Queue] is not { Forwards: true } source
        || (RouteOf(copy, view) is [] && !source.KeepsUnrouted)
        || (!IsKeptFromCycle(copy, source, view) && RouteOf(copy, view).Any(to => view[to] is not { } target
            || target.Rules.RemovesUnread || target.Has(copy.Id) || after[to]?.Has(copy.Id) != false
            || MayBeCycle(copy, to, view))));

    /// <summary>Otherwise, one binding would make a protected queue discard the messages that expire.</summary>
    private static bool IsKeptFromCycle(MessageCopy copy, QueueView source, RuleView view) =>
        source is { IsProtected: true, HoldsDelays: false } && RouteOf(copy, view).SequenceEqual([source.Name])
        && !copy.Causes.Contains(MessageCopy.Rejected);
}
