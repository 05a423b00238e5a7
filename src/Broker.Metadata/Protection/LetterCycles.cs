using Broker.Metadata.Exchanges;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>
/// Finds the queues whose TTLs and length limits pass a message only round a cycle, which drops or blocks it. A queue
/// without those ends a cycle, as in a retry after a consumer's rejection. Not thread-safe.
/// </summary>
/// <param name="forwards">Where such limits send a queue's messages; null for a queue or topic that keeps them.</param>
internal sealed class LetterCycles(Func<TopicId, Routes?> forwards, RouteBudget budget)
{
    private readonly Dictionary<Routes, bool> _leadsOut = [];
    private readonly Dictionary<TopicId, Routes?> _forwards = [];

    /// <summary>False if some messages that reach this queue can then reach only queues that are in a cycle.</summary>
    public bool Keeps(TopicId target)
    {
        if (ForwardsOf(target) is not { } start)
            return true;

        // Not recursive, because a cycle can have any length. Routes count as cyclic until they are shown to lead out.
        List<Routes> open = _leadsOut.TryAdd(start, false) ? [start] : [];
        for (int i = 0; i < open.Count; i++)
            open.AddRange(open[i].Targets.Select(ForwardsOf).OfType<Routes>().Where(at => _leadsOut.TryAdd(at, false)));
        open.Reverse();
        for (bool hasChanged = open.Count > 0; hasChanged && budget.TrySpend(open.Count);)
            hasChanged = open.RemoveAll(each => _leadsOut[each] = LeadsOut(each)) > 0;
        return _leadsOut[start];
    }

    private Routes? ForwardsOf(TopicId id) =>
        _forwards.TryGetValue(id, out Routes? known) ? known : _forwards[id] = forwards(id);

    private bool LeadsOut(Routes routes) => !routes.TargetsOfUnroutedIn(routes, _ => true, Keeps).Any();
}
