namespace Broker.Server.Queues.State;

/// <summary>
/// Remembers, for each selector in use, the offsets that may still match it, so that fetches do not read unmatched
/// records again. Forgetting one only repeats its search. Not thread-safe.
/// </summary>
internal sealed class SelectorSearches(int maxEntries)
{
    private const int IdleMs = 60_000;

    private readonly Dictionary<string, (RangeMap<bool> Candidates, long UsedAt)> _searches = [];

    /// <summary>The size in the units of <see cref="ShareBudget"/>.</summary>
    public int Entries { get; private set; }

    /// <summary>Returns the selector's candidates, which are valid until the next call.</summary>
    public RangeMap<bool> Resume(string selector, long uptime)
    {
        for (int idleMs = IdleMs; Entries > maxEntries / (idleMs == IdleMs ? 1 : 2); idleMs /= 2)
            Forget(uptime - idleMs);
        if (!_searches.TryGetValue(selector, out var search))
        {
            (search.Candidates = new()).Set(0, long.MaxValue, true);
            Entries += SizeOf(selector, search.Candidates);
        }

        _searches[selector] = (search.Candidates, uptime);
        return search.Candidates;
    }

    public void Exclude(RangeMap<bool> candidates, long first, long end)
    {
        Entries -= candidates.Count;
        candidates.Remove(first, end);
        Entries += candidates.Count;
    }

    public void ForgetIdle(long uptime) => Forget(uptime - IdleMs);

    private static int SizeOf(string selector, RangeMap<bool> candidates) =>
        8 + (2 * selector.Length / ShareBudget.EntryBytes) + candidates.Count;

    private void Forget(long usedUntil)
    {
        Entries = 0;
        foreach ((string selector, (RangeMap<bool> candidates, long usedAt)) in _searches)
        {
            if (usedAt <= usedUntil)
                _searches.Remove(selector);
            else
                Entries += SizeOf(selector, candidates);
        }

        _searches.TrimExcess();
    }
}
